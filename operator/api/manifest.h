#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "operator/api/yaml_json.h"
#include "operator/kube/object.h"

namespace millrace::api {

inline constexpr std::string_view kDefaultNamespace = "default";

// A valid object from a user's manifest, with its namespace, its defaults, and its position in the file.
struct Manifest {
  kube::Object object;
  std::string file;
  int line = 1;
};

// Reads the objects of one file, of any kind. A document of kind List, as `kubectl get -o yaml` prints it, becomes the
// objects that it holds. Errors: those of read_yaml.
Result<std::vector<YamlDocument>> read_documents(std::string_view file, std::string_view text, YamlLimits limits = {});

// Reads the resources and Secrets of one file. Errors: invalid_argument or malformed, with each problem on its
// own line as "FILE:LINE: field: problem". Objects without a namespace get `name_space`.
Result<std::vector<Manifest>> read_manifests(std::string_view file, std::string_view text,
                                             std::string_view name_space = kDefaultNamespace);

// Rejects two manifests of the same object, and two for the same topic or group of a cluster.
Status check_manifests_together(const std::vector<Manifest>& manifests);

}  // namespace millrace::api
