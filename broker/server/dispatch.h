#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/server/handler.h"

namespace millrace::server {

class Connection;

// Passes each request frame to its handler. Closes the connection without a reply if there is no handler or the header
// does not decode, as Kafka does. Exception: ApiVersions in an unknown version reaches its handler (KIP-511).
// Thread-safe.
class Dispatcher {
 public:
  // `handlers` must be sorted by API key.
  Dispatcher(std::span<const Handler> handlers, Services& services);

  void dispatch(Connection& connection, Bytes frame, uint64_t sequence, TimePoint received_at);
  // Ends the waiting operations of a closed connection.
  void end_waits(const ConnectionInfo& connection);

 private:
  int8_t row_of(int16_t key) const;  // -1: no handler
  void take_raw_token(Connection& connection, const Bytes& token, uint64_t sequence);
  void forward(const Handler& handler, Bytes frame, RawRequest request);

  static constexpr size_t kKeysMax = 128;  // Kafka's keys are below it

  std::span<const Handler> handlers_;
  Services& services_;
  std::array<int8_t, kKeysMax> row_of_key_;  // -1: no handler
};

}  // namespace millrace::server
