#include "broker/server/dispatch.h"

#include <algorithm>
#include <utility>

#include "broker/base/ensure.h"
#include "broker/io/random.h"
#include "broker/io/short_tasks.h"
#include "broker/protocol/frame.h"
#include "broker/server/connection.h"
#include "broker/server/controller_route.h"
#include "broker/server/purgatory.h"
#include "broker/server/services.h"

namespace millrace::server {
namespace {

bool is_produce_without_acks(const RequestContext& context, const Bytes& body) {
  constexpr int16_t kFirstFlexibleVersion = 9;
  if (context.api != protocol::ApiKey::produce) return false;
  protocol::Reader reader(body);
  reader.nullable_string(context.version >= kFirstFlexibleVersion);  // the transactional id
  return reader.int16() == 0;
}

// Charges a request that has arrived. Returns the longest pause that the client's quotas demand.
Throttle charge_arrival(const RequestContext& context, size_t bytes, bool is_timed) {
  const ClientBuckets& quota = *context.quota;
  const Throttle for_time = is_timed ? quota.request_time->throttle() : Throttle::zero();
  if (context.api != protocol::ApiKey::produce || !quota.produced_bytes) return for_time;
  quota.produced_bytes->take(static_cast<double>(bytes));
  return std::max(for_time, quota.produced_bytes->throttle());
}

}  // namespace

Dispatcher::Dispatcher(std::span<const Handler> handlers, Services& services)
    : handlers_(handlers), services_(services) {
  ENSURE(handlers.size() <= kApisMax);
  row_of_key_.fill(-1);
  for (size_t row = 0; row < handlers.size(); ++row) {
    const auto key = static_cast<size_t>(handlers[row].api);
    if (handlers[row].is_private) continue;
    ENSURE(key < kKeysMax && row_of_key_[key] < 0);
    row_of_key_[key] = static_cast<int8_t>(row);
  }
}

int8_t Dispatcher::row_of(int16_t key) const {
  if (key >= 0 && static_cast<size_t>(key) < kKeysMax) return row_of_key_[static_cast<size_t>(key)];
  const auto found = std::find_if(handlers_.begin(), handlers_.end(),
                                  [key](const Handler& row) { return static_cast<int16_t>(row.api) == key; });
  return found == handlers_.end() ? int8_t{-1} : static_cast<int8_t>(found - handlers_.begin());
}

void Dispatcher::dispatch(Connection& connection, Bytes frame, uint64_t sequence, TimePoint received_at) {
  const Login* const login = connection.info()->login.get();
  if (login != nullptr && login->expects_raw_token()) return take_raw_token(connection, frame, sequence);
  Result<protocol::RequestFrame> header = protocol::decode_request_frame(frame);
  if (!header) {
    const bool unknown = header.error().code == Errc::not_found;
    return connection.close(unknown ? CloseReason::unsupported : CloseReason::malformed,
                            "request header: " + header.error().to_string());
  }
  const int16_t key = header->api;
  const int8_t found = row_of(key);
  if (found < 0) {
    return connection.close(CloseReason::unsupported, "API key " + std::to_string(key) + " is not supported");
  }
  const auto row = static_cast<uint8_t>(found);
  const Handler& handler = handlers_[row];
  const bool is_known = header->version >= handler.version_min && header->version <= handler.version_max;
  // KIP-511: for an unknown newer version, the handler returns the supported versions and does not read the body.
  const bool negotiates = handler.api == protocol::ApiKey::api_versions && header->version > handler.version_max;
  if (!is_known && !negotiates) {
    return connection.close(CloseReason::unsupported,
                            std::string(protocol::name(handler.api)) + " version " + std::to_string(header->version) +
                                " is not supported; supported versions: " + std::to_string(handler.version_min) +
                                " to " + std::to_string(handler.version_max));
  }
  if (login != nullptr && !connection.passes_login(handler.api)) return;
  RequestContext context{
      .api = handler.api,
      .version = header->version,
      .correlation_id = header->correlation_id,
      .client_id = nullptr,
      .connection = connection.info(),
      .received_at = received_at,
  };
  Bytes body = is_known ? frame.slice(header->body_at, frame.size() - header->body_at) : Bytes();
  connection.identify(context, header->client_id ? *header->client_id : std::string_view());
  const bool is_timed = context.quota && context.quota->request_time && !is_produce_without_acks(context, body);
  const Throttle throttle = context.quota ? charge_arrival(context, frame.size(), is_timed) : Throttle::zero();
  // The pause begins before the reply. Otherwise a client could send many more requests while this one waits.
  connection.mute(throttle);
  connection.charge_time(is_timed);
  connection.measure(context, row, throttle);
  const TimeCharge charge(is_timed ? context.quota.get() : nullptr);
  RawRequest request{
      services_, std::move(context), std::move(body),
      ReplySlot(connection.shared_from_this(), sequence, handler.api, header->version, header->correlation_id)};
  request.reply.set_throttle_ms(static_cast<int32_t>(throttle.count()));
  if (handler.on_controller && services_.route != nullptr) {
    forward(handler, std::move(frame), std::move(request));
  } else {
    if (handler.api != protocol::ApiKey::produce) io::release_short_tasks();  // This request may wait for the disk.
    handler.run(std::move(request));
  }
}

// Tokens after SaslHandshake 0 have no header, and so no place for an error.
void Dispatcher::take_raw_token(Connection& connection, const Bytes& token, uint64_t sequence) {
  RequestContext context{.api = protocol::ApiKey::sasl_authenticate};
  connection.identify(context, {});
  connection.measure(context, static_cast<uint8_t>(row_of(static_cast<int16_t>(context.api))), {});
  const auto slot = std::make_shared<ReplySlot>(connection.shared_from_this(), sequence, context.api, 0, 0);
  const bool is_held = slot->hold();
  connection.info()->login->authenticate(std::string(token.text()), [slot, is_held](const LoginAnswer& answer) {
    if (answer.error != protocol::ErrorCode::none) return slot->close_connection({}, CloseReason::authentication);
    if (is_held) slot->go_on(false);
    slot->send_frame(Bytes::copy_of(answer.token));
  });
}

void Dispatcher::end_waits(const ConnectionInfo& connection) {
  if (services_.purgatory != nullptr) services_.purgatory->end_client(watch_key(&connection));
}

void Dispatcher::forward(const Handler& handler, Bytes frame, RawRequest request) {
  auto held = std::make_shared<RawRequest>(std::move(request));
  if (handler.knows_repeats) held->context.repeat_id = services_.random->uuid();
  services_.route->forward(std::move(frame), held->context, [run = handler.run, held](Result<Bytes> reply) {
    if (reply) return held->reply.send_frame(*reply);
    // The controller did not answer. The handler of this broker has no controller to ask, so it replies with that error
    // in the format of its API.
    held->context.loop().post([run, held] { run(std::move(*held)); });
  });
}

}  // namespace millrace::server
