#pragma once

#include <string>
#include <vector>

#include "cli/base/world.h"
#include "operator/api/manifest.h"
#include "operator/kube/client.h"

namespace millrace::cli {

// The progress of the objects in some manifests.
struct Standing {
  bool is_ready = false;              // all objects are ready
  bool is_refused = false;            // an object needs a correction, so waiting does not help
  std::string now;                    // one line with the state, and the object that is not ready
  std::vector<std::string> refusals;  // complete messages, one line each
};
Result<Standing> standing_of(kube::Client& kube, const std::vector<api::Manifest>& manifests);

// Whether the object is a KafkaConnect or a KafkaConnector.
bool needs_workers(const kube::Object& object);

// Applies the manifests in `leaving` whose old objects have been deleted. Returns true when none is left.
bool apply_when_gone(kube::Client& kube, std::vector<api::Manifest>& leaving);

// Removes the readiness conditions of a former run. Call it only while nothing runs. The rest of each status stays.
Status forget_readiness(kube::Client& kube);

// Prints a changing line: in place on a terminal, as new lines otherwise.
class ProgressLine {
 public:
  explicit ProgressLine(World& world) : world_(world) {}
  void show(const std::string& line);
  void finish();  // keeps the last line

 private:
  World& world_;
  std::string shown_;
};

}  // namespace millrace::cli
