#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "operator/kube/object.h"

namespace millrace::api {

// A document of a YAML stream as JSON, with the line of each value. Lines are 1-based and found by JSON pointer; the
// line of a member is the line of its key.
struct YamlDocument {
  kube::Object object;
  std::map<std::string, int> lines;

  // The line of the value, or of its nearest parent with a known line.
  int line_of(std::string_view pointer) const;
};

inline constexpr int kYamlDepthMax = 64;

// How much one text may contain.
struct YamlLimits {
  size_t mebibytes = 4;
  size_t values = 100'000;
};

// Scalars have the same types as in kubectl, and merge keys (<<) are supported. Empty documents are skipped. Error:
// malformed, with the context "FILE:LINE: problem"; also for duplicate keys, aliases that nest too deep, documents that
// are not maps, and keys or values that are not UTF-8.
Result<std::vector<YamlDocument>> read_yaml(std::string_view file, std::string_view text, YamlLimits limits = {});
// Converts to YAML in block style, as in manifests.
std::string to_yaml(const kube::Json& value);

}  // namespace millrace::api
