#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/output_chain.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/protocol/api_key.h"

namespace millrace::protocol {
class Writer;
}

namespace millrace::server {

// Carries a request to the handlers of one broker, which may be this one. Implemented in forwarding/peer_route.h.
// Thread-safe.
class PeerChannel {
 public:
  using Done = std::function<void(Result<Bytes> reply)>;
  virtual ~PeerChannel() = default;
  // `frame` and the reply consist of header and body. Calls `done` once, on any thread, within `timeout`. After an
  // error the request may still have taken effect.
  virtual void call(BrokerId broker, Bytes frame, Duration timeout, Done done) = 0;
};

// Returns the frame without its size, in one piece. All of it must be in memory.
Bytes without_size(const OutputChain& frame);

// Sends requests from this broker to the handlers of any broker (handlers::table_for_brokers()). Thread-safe. Outlives
// its calls.
class PeerRequests {
 public:
  template <class Response>
  using Done = std::function<void(Result<Response>)>;
  static constexpr int kCallsMax = 1000;  // under way

  explicit PeerRequests(PeerChannel& channel) : channel_(channel) {}

  // Calls `done` once, on any thread, within `timeout`. Errors: overloaded (kCallsMax; nothing was sent), malformed,
  // and those of the channel, after which the request may still have taken effect.
  template <class Request>
  void send(BrokerId broker, const Request& request, int16_t version, Duration timeout,
            Done<typename Request::Response> done) {
    using Response = typename Request::Response;
    const auto encode = [](const void* body, int16_t as, protocol::Writer& writer) {
      static_cast<const Request*>(body)->encode(writer, as);
    };
    call(broker, Request::kApiKey, version, encode, &request, timeout,
         [version, done = std::move(done)](Result<Bytes> body) {
           done(body ? Response::decode(*body, version) : Result<Response>(std::move(body).error()));
         });
  }

 private:
  using Encode = void (*)(const void* request, int16_t version, protocol::Writer& writer);
  // Passes the body of the reply to `done`.
  void call(BrokerId broker, protocol::ApiKey api, int16_t version, Encode encode, const void* request,
            Duration timeout, PeerChannel::Done done);

  PeerChannel& channel_;
  std::atomic<int> calls_{0};
};

}  // namespace millrace::server
