#include "broker/kafka_client/request_codec.h"

#include <algorithm>
#include <utility>

namespace millrace::kafka_client {

RequestCodec::RequestCodec(const Transport& transport, io::Endpoint address)
    : address_(std::move(address)),
      client_id_(transport.client_id),
      request_timeout_(transport.request_timeout),
      explains_errors_(transport.explains_errors) {
  // Every broker answers version 0, even if it supports none of our versions.
  assume_support(protocol::ApiKey::api_versions, {0, 0});
}

void RequestCodec::set_versions(ApiVersions versions) { versions_ = std::move(versions); }

void RequestCodec::assume_support(protocol::ApiKey api, VersionRange range) {
  versions_[static_cast<int16_t>(api)] = range;
}

Result<int16_t> RequestCodec::version_for(protocol::ApiKey api, VersionRange ours) const {
  const auto theirs = versions_.find(static_cast<int16_t>(api));
  if (theirs != versions_.end()) {
    const int16_t version = std::min(ours.max, theirs->second.max);
    if (version >= ours.min && version >= theirs->second.min) return version;
  }
  return Error{Errc::unsupported_version, "the broker at " + address_.to_string() + " does not support " +
                                              (theirs == versions_.end() ? "" : "a known version of ") +
                                              std::string(protocol::name(api))};
}

void RequestCodec::set_throttle(int32_t time_ms) {
  throttle_ = std::clamp<Duration>(std::chrono::milliseconds(time_ms), Duration::zero(), kThrottleMax);
}

Error RequestCodec::explained(const Error& why) const {
  if (!explains_errors_) return why;
  const std::string at = address_.to_string();
  switch (why.code) {
    case Errc::connection_refused:
      return {why.code, at + " refuses connections"};
    case Errc::timed_out:
      return {why.code, at + " does not answer"};
    case Errc::connection_closed:
      return {why.code, at + " closed the connection"};
    case Errc::not_found:
      return {why.code, "the host " + address_.host + " is unknown"};
    case Errc::malformed:
      return {why.code, at + " does not speak Kafka's protocol (" + why.context + ")"};
    case Errc::shutting_down:
      return {why.code, "interrupted"};
    default:
      return {why.code, at + ": " + why.to_string()};
  }
}

}  // namespace millrace::kafka_client
