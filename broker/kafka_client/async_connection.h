#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/base/clock.h"
#include "broker/io/task.h"
#include "broker/kafka_client/link.h"
#include "broker/kafka_client/request_codec.h"
#include "broker/kafka_client/transport.h"

namespace millrace::kafka_client {

// A connection to a broker that never blocks, for code on an event loop. All Kafka clients of Millrace connect, log in
// and send their requests through it. It starts no thread, and so also runs in the simulation. Its longest computation
// is the hash of a SCRAM login, which takes a few milliseconds.
//
// Use it only on Transport::loop. It runs one task at a time, and must outlive that task. To cancel a task, destroy it
// and call close(). A connection opens once, and repeats no request. Any error closes it, except unsupported_version
// from call():
//   connection_refused, timed_out, connection_closed, not_found, io   the broker cannot be reached
//   malformed             the other side does not speak Kafka's protocol
//   permission_denied     TLS or the login has failed
//   unsupported_version   the broker does not support the request
class AsyncConnection {
 public:
  AsyncConnection(Transport transport, const Clock& clock, io::Endpoint address);
  ~AsyncConnection();
  AsyncConnection(const AsyncConnection&) = delete;
  AsyncConnection& operator=(const AsyncConnection&) = delete;

  // Connects, negotiates TLS, asks for the broker's API versions, and logs in. Transport::connect_timeout limits the
  // first step, and Transport::request_timeout each request.
  io::Task<Status> open();
  void close();
  // Call it only between tasks. It closes the connection if the broker has done so, as brokers do after some idle
  // minutes, or if it is time to log in again.
  bool is_open();
  // When the login is about to expire; nothing if it never does.
  std::optional<TimePoint> renew_at() const { return renew_at_; }

  // Uses the newest version that both sides support, at most `version_max`. The broker may hold the request back for
  // `extra_timeout` in addition to the usual timeout. The request is encoded before the call returns.
  template <class Request>
  io::Task<Result<typename Request::Response>> call(const Request& request, int16_t version_max = Request::kMaxVersion,
                                                    Duration extra_timeout = {}) {
    CO_TRY_ASSIGN(OutputChain frame, codec_.encode(request, version_max));
    const Result<Bytes> reply = co_await exchange(std::move(frame), codec_.timeout() + extra_timeout);
    if (!reply) co_return reply.error();
    Result<typename Request::Response> response = codec_.decode<Request>(*reply);
    if (!response) close();
    co_return response;
  }

  // The parts of call(), for a caller that encodes and decodes on another thread with a copy of the codec.
  RequestCodec& codec() { return codec_; }
  io::Task<Result<Bytes>> exchange(OutputChain frame, Duration timeout,
                                   admin::Link::Reading reading = admin::Link::Reading::whole);
  // The rest of a reply that is read in parts; see Link. `kept` is copied before the call returns.
  size_t unread_bytes() const { return link_ ? link_->unread_bytes() : 0; }
  io::Task<Result<Bytes>> read_more(BytesView kept, size_t bytes_min, size_t bytes_max);

 private:
  io::Task<Status> connect();
  io::Task<Status> learn_versions();
  // async_login.cc has these five.
  io::Task<Result<std::string>> await_token();
  io::Task<Status> log_in(std::string token);  // `token` is the result of Login::poll_token, if that is set
  io::Task<Status> choose_mechanism();
  io::Task<Result<std::string>> exchange_sasl(std::string message, TimePoint login_begin);
  // The error for a failed exchange. It names the setting that does not fit the listener, if that is likely.
  Error explained(const Error& why) const;

  const Transport transport_;
  const Clock& clock_;
  RequestCodec codec_;
  std::shared_ptr<admin::Link> link_;
  // What the next reply would prove: that TLS fits the listener, or that the listener needs no SASL.
  enum class Unproven : uint8_t { encryption, login, nothing } unproven_ = Unproven::encryption;
  std::optional<TimePoint> renew_at_;
};

}  // namespace millrace::kafka_client
