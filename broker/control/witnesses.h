#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "broker/metadata/commands/broker_commands.h"

namespace millrace::control {

// What another broker, a witness, finds when it connects to the address of a broker that seems to have crashed.
enum class Testimony : uint8_t {
  no_answer,  // the witness was not reached in time
  unknown,    // it has answered but cannot tell, for example because its release does not know the question
  refused,
  accepted,
};
using TestimonyDone = std::function<void(Testimony)>;

// Carries the controller's question to a witness. Thread-safe.
class WitnessChannel {
 public:
  virtual ~WitnessChannel() = default;
  // Calls `done` once within `timeout`, on any thread, unless this broker is stopping.
  virtual void ask(BrokerId witness, metadata::BrokerGone suspect, Duration timeout, TestimonyDone done) = 0;
};

}  // namespace millrace::control
