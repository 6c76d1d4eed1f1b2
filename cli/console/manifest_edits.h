#pragma once

#include <optional>

#include "cli/console/server/arguments.h"
#include "operator/kube/object.h"

// Turns an action on something that a custom resource owns into a change of that manifest. No I/O.
namespace millrace::cli {

// The kind of object that could own what an action changes, and the name of that in Kafka.
struct Ownership {
  std::string kind;
  std::string name;
};
std::optional<Ownership> possible_owner(const std::string& action, const console::Arguments& given);

// Returns `object`, `advice`, and the YAML texts `before` and `after`; or null if the object does not own anything that
// the action changes. Error: invalid_argument.
Result<kube::Json> edited_manifest(const kube::Object& owner, const std::string& action,
                                   const console::Arguments& given);

}  // namespace millrace::cli
