#pragma once

#include <cstdint>
#include <string>

namespace millrace::api {

// An entry of status.conditions in Kubernetes' format.
struct Condition {
  std::string type;
  std::string status;                // True, False, Unknown
  std::string reason;                // one word in CamelCase, for programs
  std::string message;               // for people
  std::string last_transition_time;  // RFC 3339; when `status` last changed
  int64_t observed_generation = 0;
};

}  // namespace millrace::api
