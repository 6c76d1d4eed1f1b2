#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "operator/connect/rest/client.h"

namespace millrace::kafka_connect {

// Changes of different kinds do not wait for each other, so a connector whose validation hangs can still be stopped.
enum class ChangeKind : uint8_t { config, state, restart, deletion };

struct Change {
  ChangeKind kind = ChangeKind::config;
  std::string goal;  // Changes of one kind with the same goal are attempts at the same thing.
  std::function<Status(const Rest&)> make;
};

// `state` is that of the spec. A connector that is created as stopped never runs.
Change creation_of(const api::Config& config, const std::string& state);
Change update_of(const api::Config& config);
Change transition_of(const std::string& connector, const std::string& state);
Change restart_of(const std::string& connector, bool only_failed, std::string goal);

// The last attempt at a change. The operator forgets it when it restarts, which only repeats a request earlier.
struct Attempt {
  std::string goal;
  bool is_running = false;
  TimePoint since{};             // when it began or ended
  std::optional<Error> error{};  // not redacted; it stays while the next attempt at the goal runs
  int failures = 0;

  bool has_succeeded() const { return !is_running && !error; }
  // When the same change may be sent again. After a success, workers get time to read it from their topics.
  TimePoint next_time() const;
};
using Attempts = std::map<ChangeKind, Attempt>;

// None once the connector's status is gone. Each step changes one thing, so that a new deletion policy takes effect
// between any two. The steps can be repeated from the first. Their goals describe them.
std::optional<Change> next_deletion_step(const std::string& connector, bool with_offsets, const Attempts& attempts);

}  // namespace millrace::kafka_connect
