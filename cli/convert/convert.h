#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "operator/api/manifest.h"
#include "operator/kube/object.h"

// Makes Millrace's resources of Strimzi's manifests, and of the files of Kafka Connect and MirrorMaker 2. Pure.
namespace millrace::convert {

// An object of the input, and where it begins.
struct Source {
  kube::Object object;
  std::string file;
  int line = 1;
  std::optional<std::string> former_namespace{};  // if the caller has replaced it; "": the object had none
  bool is_plain = false;                          // the object is from read_plain_file()
};

// Returns the object for a connector in JSON or as properties, or for MirrorMaker's properties. Its kind is
// kPlainConnector or kPlainMirrors. Returns nothing for any other text. Error: invalid_config, with the place.
Result<std::optional<kube::Object>> read_plain_file(const std::string& file, std::string_view text);
inline constexpr std::string_view kPlainConnector = "connector", kPlainMirrors = "MirrorMaker";

// The resources that such files cannot name; "": the converter chooses, and says so.
struct Targets {
  std::string cluster{}, connect{};
};

struct Converted {
  std::vector<api::Manifest> manifests;  // KafkaClusters first; each has the place of its source
  std::vector<std::string> notes;        // what was not carried over and what to do instead, one line each
};

// The versions v1beta2 and v1 of Kafka, KafkaNodePool, KafkaTopic, KafkaUser, KafkaConnect, KafkaConnector and
// KafkaMirrorMaker2 are known. Other objects are left out, with a note if they are Strimzi's. A listener with TLS or a
// login never becomes one without, and no user gains a right without a note.
//
// Error: invalid_argument with "FILE:LINE: problem" for each object that cannot become a valid manifest, or if there is
// nothing to convert.
Result<Converted> convert(const std::vector<Source>& sources, const Targets& targets = {});

}  // namespace millrace::convert
