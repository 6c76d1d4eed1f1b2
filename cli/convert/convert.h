#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "operator/api/manifest.h"
#include "operator/kube/object.h"

// Makes Millrace's resources of the manifests that Strimzi's operator takes. Pure.
namespace millrace::convert {

// An object of the input, and where it begins.
struct Source {
  kube::Object object;
  std::string file;
  int line = 1;
  std::optional<std::string> former_namespace{};  // if the caller has replaced it; "": the object had none
};

struct Converted {
  std::vector<api::Manifest> manifests;  // KafkaClusters first; each has the place of its source
  std::vector<std::string> notes;        // what was not carried over and what to do instead, one line each
};

// The versions v1beta2 and v1 of Kafka, KafkaNodePool, KafkaTopic, KafkaUser, KafkaConnect and KafkaConnector are
// known. Other objects are left out, with a note if they are Strimzi's. A listener with TLS or a login never becomes
// one without, and no user gains a right without a note.
//
// Error: invalid_argument with "FILE:LINE: problem" for each object that cannot become a valid manifest, or if there is
// nothing to convert.
Result<Converted> convert(const std::vector<Source>& sources);

}  // namespace millrace::convert
