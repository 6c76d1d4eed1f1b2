#include "broker/server/reply.h"

#include "broker/base/endian.h"
#include "broker/base/ensure.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/writer.h"
#include "broker/server/handler.h"

namespace millrace::server {
namespace {

// Whether the body of this response from the controller begins with throttle_time_ms.
bool begins_with_throttle(protocol::ApiKey api, int16_t version) {
  using protocol::ApiKey;
  switch (api) {
    case ApiKey::create_topics:
      return version >= 2;
    case ApiKey::delete_topics:
      return version >= 1;
    case ApiKey::add_raft_voter:
    case ApiKey::alter_client_quotas:
    case ApiKey::alter_configs:
    case ApiKey::alter_partition_reassignments:
    case ApiKey::alter_user_scram_credentials:
    case ApiKey::create_acls:
    case ApiKey::create_partitions:
    case ApiKey::delete_acls:
    case ApiKey::elect_leaders:
    case ApiKey::incremental_alter_configs:
    case ApiKey::list_partition_reassignments:
    case ApiKey::remove_raft_voter:
    case ApiKey::unregister_broker:
    case ApiKey::update_features:
      return true;
    default:
      return false;
  }
}

}  // namespace

ReplySlot::~ReplySlot() { ENSURE(sink_ == nullptr || !sink_->is_open()); }

std::shared_ptr<ReplySink> ReplySlot::take_sink() {
  ENSURE(sink_ != nullptr);
  return std::exchange(sink_, nullptr);
}

void ReplySlot::encode_and_send(EncodeBody encode, const void* response, int16_t body_version,
                                std::chrono::milliseconds mute_for) {
  const std::shared_ptr<ReplySink> sink = take_sink();
  if (!sink->is_open()) return;
  protocol::Writer writer;
  protocol::begin_response(writer, api_, body_version, correlation_id_);
  encode(response, body_version, writer);
  sent_bytes_ = writer.size();
  const auto outcome = is_last_ ? ReplySink::Outcome::last_reply : ReplySink::Outcome::reply;
  sink->complete(sequence_, outcome, protocol::finish_frame(writer), mute_for);
}

void ReplySlot::send_frame(const Bytes& frame) {
  Bytes size = Bytes::uninitialized(sizeof(int32_t));
  store_big_endian(size.mutable_data(), static_cast<int32_t>(frame.size()));
  OutputChain chain;
  chain.append(std::move(size));
  // The header has the correlation id, and in flexible versions an empty list of tags.
  const size_t body_at = sizeof(int32_t) + (protocol::response_header_version(api_, version_) >= 1 ? 1 : 0);
  Bytes reply = frame;
  int32_t theirs = 0;
  if (begins_with_throttle(api_, version_) && frame.size() >= body_at + sizeof(int32_t)) {
    theirs = load_big_endian<int32_t>(frame.data() + body_at);
    if (throttle_ms_ > theirs) {
      reply = Bytes::copy_of(frame.view());
      store_big_endian(reply.mutable_data() + body_at, throttle_ms_);
    }
  }
  chain.append(std::move(reply));
  take_sink()->complete(sequence_, ReplySink::Outcome::reply, std::move(chain), std::chrono::milliseconds(theirs));
}

void ReplySlot::no_response() { take_sink()->complete(sequence_, ReplySink::Outcome::no_response, {}, {}); }

void ReplySlot::close_connection(std::string_view reason, CloseReason kind) {
  take_sink()->refuse(sequence_, kind, reason);
}

bool ReplySlot::try_elsewhere() {
  if (!sink_->try_elsewhere()) return false;
  take_sink();
  return true;
}

void refuse_body(RawRequest request, const Error& error) {
  request.reply.close_connection(std::string(protocol::name(request.context.api)) + " version " +
                                     std::to_string(request.context.version) + ": " + error.to_string(),
                                 CloseReason::malformed);
}

}  // namespace millrace::server
