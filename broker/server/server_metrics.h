#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "broker/base/metrics.h"

namespace millrace::server {

// Why a connection ended, in the order of the names below.
enum class CloseReason : uint8_t {
  peer,
  error,
  idle,
  limit,
  frame,
  malformed,
  unsupported,
  handler,
  sent_away,
  shutting_down,
  authentication,
};
inline constexpr std::array<std::string_view, 11> kCloseReasons{
    "peer",       // the client closed it
    "error",      // a network error
    "idle",       // idle for connections.max.idle.ms
    "limit",      // a limit on the number of connections, or on the rate of new ones
    "frame",      // an invalid frame size: garbage, another protocol, or too large
    "malformed",  // a header or body that does not decode
    "unsupported",
    "handler",    // the protocol has no reply for the error
    "sent_away",  // another broker may lead this broker's partitions, and no controller answers
    "shutting_down",
    "authentication",  // TLS or the login has failed or taken too long, or the session has expired
};

// Metrics of one API, a row of the handler table.
struct ApiMetrics {
  Counter requests;
  DurationHistogram duration;  // from the last byte read until the connection has the reply
};

inline constexpr size_t kApisMax = 128;  // rows of the handler table

// Metrics of consumers that read from followers (KIP-392).
struct FollowerReadMetrics {
  Counter redirects;  // fetches that this leader redirected to a follower in the client's rack
  Counter fetches;    // fetches with records from partitions that this broker follows
  Counter bytes;      // bytes of these fetches
};

// Metrics of a broker's network and request handling; app/ names and exports them.
struct ServerMetrics {
  Gauge connections;
  Counter accepted;
  std::array<Counter, kCloseReasons.size()> closed;
  Counter received_bytes;
  Counter sent_bytes;
  Gauge requests_in_progress;
  Counter paused_for_memory;              // times that a connection waited for queued.max.request.bytes
  std::array<ApiMetrics, kApisMax> apis;  // by row of the handler table
};

}  // namespace millrace::server
