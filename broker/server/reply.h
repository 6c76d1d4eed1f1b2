#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "broker/base/bytes.h"
#include "broker/base/output_chain.h"
#include "broker/server/request_context.h"
#include "broker/server/server_metrics.h"

namespace millrace::protocol {
class Writer;
}

namespace millrace::server {

using EncodeBody = void (*)(const void* response, int16_t version, protocol::Writer& writer);

// Receives completed replies on any thread: the connection.
class ReplySink {
 public:
  enum class Outcome : uint8_t { reply, last_reply, no_response };
  virtual ~ReplySink() = default;
  // `frame` is the complete reply with its size prefix; empty for no_response. After last_reply the connection reads no
  // further requests, and closes once all replies are sent. `mute_for`: see Reply::send.
  virtual void complete(uint64_t sequence, Outcome outcome, OutputChain frame, std::chrono::milliseconds mute_for) = 0;
  // False once the connection is closed: its replies may be dropped.
  virtual bool is_open() const = 0;
  // Closes the connection instead of replying.
  virtual void refuse(uint64_t sequence, CloseReason reason, std::string_view detail) = 0;
  // See Reply::try_elsewhere.
  virtual bool try_elsewhere() { return false; }
  // Counts memory of the request besides its frame, until its completion. Call on the connection's loop.
  virtual void count_memory(uint64_t sequence, size_t bytes) { (void)sequence, (void)bytes; }
  // See Reply::hold.
  virtual bool hold() { return false; }
  virtual void go_on(bool in_vain) { (void)in_vain; }
  // See Reply::drop_later_requests.
  virtual void drop_later_requests() {}
};

// The place of a request's reply in the order of its connection. Move-only. Must be completed exactly once, on any
// thread: the destructor aborts if the slot is incomplete and the connection open. Handlers use the typed
// Reply<Response>.
class ReplySlot {
 public:
  ReplySlot(std::shared_ptr<ReplySink> sink, uint64_t sequence, protocol::ApiKey api, int16_t version,
            int32_t correlation_id)
      : sink_(std::move(sink)), sequence_(sequence), correlation_id_(correlation_id), version_(version), api_(api) {}
  ReplySlot(ReplySlot&& other) noexcept = default;
  ReplySlot& operator=(ReplySlot&& other) = delete;
  ~ReplySlot();

  void encode_and_send(EncodeBody encode, const void* response, int16_t body_version,
                       std::chrono::milliseconds mute_for);
  // Sends a reply from another broker: header and body. Mutes the connection for the reply's throttle time.
  void send_frame(const Bytes& frame);
  // The connection was muted for this time when the request arrived. The reply tells the client so.
  void set_throttle_ms(int32_t time) { throttle_ms_ = time; }
  int32_t throttle_ms() const { return throttle_ms_; }
  size_t sent_bytes() const { return sent_bytes_; }
  // Makes the next reply close the connection, so that the client uses another broker.
  void be_last() { is_last_ = true; }
  void no_response();
  void close_connection(std::string_view reason, CloseReason kind = CloseReason::handler);
  bool try_elsewhere();
  // Counts the memory of the decoded request until it is answered. Ignores small requests, because counting them costs
  // more than they do.
  void count_memory(size_t bytes) {
    if (bytes >= kCountedBytesMin) sink_->count_memory(sequence_, bytes);
  }
  static constexpr size_t kCountedBytesMin = 4 << 10;
  bool hold() { return sink_->hold(); }
  void go_on(bool in_vain) { sink_->go_on(in_vain); }
  void drop_later_requests() { sink_->drop_later_requests(); }
  bool is_connection_open() const { return sink_ != nullptr && sink_->is_open(); }
  int16_t version() const { return version_; }
  protocol::ApiKey api() const { return api_; }

 private:
  std::shared_ptr<ReplySink> take_sink();

  std::shared_ptr<ReplySink> sink_;  // null once completed or moved from
  uint64_t sequence_;
  size_t sent_bytes_ = 0;
  int32_t throttle_ms_ = 0;
  int32_t correlation_id_;
  int16_t version_;
  protocol::ApiKey api_;
  bool is_last_ = false;
};

// A handler's reply. Call exactly one of the methods that answer, once, on any thread. Replies leave in the order of
// the connection's requests, whatever the order of completion. The calling thread encodes the reply; the connection's
// reactor later sends file ranges with sendfile.
template <class Response>
class Reply {
 public:
  explicit Reply(ReplySlot slot) : slot_(std::move(slot)) {}

  // `mute_for` (KIP-219): the connection sends the reply at once and then reads nothing for this time. A
  // throttle_time_ms in the response has the same effect.
  void send(const Response& response, std::chrono::milliseconds mute_for = {}) {
    send_as(response, slot_.version(), mute_for);
  }
  void operator()(const Response& response) { send(response); }
  // KIP-511: ApiVersions in an unknown version is answered in version 0.
  void send_as(const Response& response, int16_t body_version, std::chrono::milliseconds mute_for = {}) {
    if constexpr (requires { response.throttle_time_ms; }) {
      mute_for = std::max(mute_for, std::chrono::milliseconds(response.throttle_time_ms));
      if (slot_.throttle_ms() > response.throttle_time_ms) {
        Response throttled = response;
        throttled.throttle_time_ms = slot_.throttle_ms();
        return slot_.encode_and_send(&encode, &throttled, body_version, mute_for);
      }
    }
    slot_.encode_and_send(&encode, &response, body_version, mute_for);
  }
  // After send(): the size of the reply; 0 if the connection was closed.
  size_t sent_bytes() const { return slot_.sent_bytes(); }
  // Closes the connection after this reply. A client that looks for another leader would otherwise ask this broker
  // again, which knows of no other.
  void send_last(const Response& response) {
    slot_.be_last();
    send(response);
  }
  // For Produce with acks=0, which has no response.
  void no_response() { slot_.no_response(); }
  // For errors without a reply in the protocol, or that the client must notice (under acks=0). Logged and counted with
  // `reason`, a constant text.
  void close_connection(std::string_view reason) { slot_.close_connection(reason); }
  // Returns the request to the broker that forwarded it, which asks the next controller. Use it when this broker's
  // controller has ended and either nothing happened or the next one can recognize the request
  // (Handler::knows_repeats). Returns true if that was possible, which completes the reply; otherwise the handler must
  // send a reply.
  bool try_elsewhere() { return slot_.try_elsewhere(); }
  // Pauses the connection's later requests until go_on(), because they must not overtake this one, which waits for an
  // event expected within moments. Returns false if that is not allowed, because a recent hold() waited in vain. Call
  // on the connection's loop.
  bool hold() { return slot_.hold(); }
  // Call on that loop, before the reply is sent. `in_vain`: the event did not happen.
  void go_on(bool in_vain) { slot_.go_on(in_vain); }
  // The connection reads no further requests from now on, and closes once all replies are sent. Call on its loop,
  // before the reply is sent.
  void drop_later_requests() { slot_.drop_later_requests(); }
  // False once the connection is closed. The handler may then stop waiting, but must still complete the reply.
  bool is_connection_open() const { return slot_.is_connection_open(); }

 private:
  static void encode(const void* response, int16_t version, protocol::Writer& writer) {
    static_cast<const Response*>(response)->encode(writer, version);
  }
  ReplySlot slot_;
};

}  // namespace millrace::server
