#pragma once

#include <functional>

#include "broker/base/bytes.h"
#include "broker/base/logger.h"
#include "broker/io/task.h"
#include "broker/schemas/host/messages.h"
#include "broker/server/services.h"

namespace millrace::schemas {

using io::Completion;
using io::Done;
using io::Task;

inline const Logger kLog("schemas");

inline constexpr Duration kStepTimeout = std::chrono::seconds(3);
inline constexpr Duration kRetryPause = std::chrono::milliseconds(50);

// The name under which a client shares time with others.
inline const std::string& party_of(const Principal& principal, const std::string& host) {
  return principal.user == Principal().user ? host : principal.user;
}

// What the registry uses of its broker. The pointers are borrowed.
struct Context {
  io::EventLoop* loop = nullptr;  // parses schemas and reads the log, so it serves no connection
  const server::Services* services = nullptr;
  size_t store_bytes_max = 0;
  std::function<BrokerId()> controller;
  std::function<void(bool only_validates, std::function<void(Status)>)> create_topic;  // on the controller's broker
  std::function<void(BrokerId, Step, Bytes, Duration timeout, std::function<void(Result<Bytes>)>)> call_broker;

  TimePoint now() const { return services->clock->now(); }
  Completion<Done> sleep(Duration time) const { return io::after(*loop, time); }
};

}  // namespace millrace::schemas
