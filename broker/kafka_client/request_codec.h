#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "broker/kafka_client/transport.h"
#include "broker/kafka_client/wire_call.h"
#include "broker/protocol/api_key.h"

namespace millrace::kafka_client {

struct VersionRange {
  int16_t min = 0;
  int16_t max = 0;
};
using ApiVersions = std::map<int16_t, VersionRange>;  // by API key

// Encodes the requests of one connection and decodes their responses, one request at a time. It chooses the versions
// and checks the correlation IDs. It does no I/O, and is not thread-safe.
class RequestCodec {
 public:
  // Millrace delays a request by at most 30 seconds. Apache Kafka has no limit, but needs a batch that is worth minutes
  // of the quota to exceed this one. The request then times out, and a new connection is not delayed.
  static constexpr std::chrono::minutes kThrottleMax{5};

  RequestCodec(const Transport& transport, io::Endpoint address);

  const io::Endpoint& address() const { return address_; }
  // The versions that the broker supports. At first, that is only version 0 of ApiVersions.
  const ApiVersions& versions() const { return versions_; }
  void set_versions(ApiVersions versions);
  // For an API that the broker supports but does not announce.
  void assume_support(protocol::ApiKey api, VersionRange range);
  // The newest version that both sides support. Error: unsupported_version.
  Result<int16_t> version_for(protocol::ApiKey api, VersionRange ours) const;
  // How long to wait for the next response. It includes the delay that a quota has announced in the last one, up
  // to kThrottleMax.
  Duration timeout() const { return request_timeout_ + throttle_; }

  // Error: unsupported_version.
  template <class Request>
  Result<OutputChain> encode(const Request& request, int16_t version_max) {
    TRY_ASSIGN(version_, version_for(Request::kApiKey, {Request::kMinVersion, version_max}));
    return admin::encode_request(request, version_, ++correlation_id_, client_id_);
  }
  // Decodes the response to the request that was encoded last. Error: malformed.
  template <class Request>
  Result<typename Request::Response> decode(const Bytes& frame) {
    Result<typename Request::Response> response = admin::decode_response<Request>(frame, version_, correlation_id_);
    if (!response) return explained(response.error());
    if constexpr (requires { response->throttle_time_ms; }) set_throttle(response->throttle_time_ms);
    return response;
  }
  // For a caller that decodes a response itself.
  int32_t correlation_id() const { return correlation_id_; }
  void set_throttle(int32_t time_ms);

  // Gives an error of the connection a complete message, if Transport::explains_errors asks for that.
  Error explained(const Error& why) const;

 private:
  io::Endpoint address_;
  std::string client_id_;
  Duration request_timeout_;
  bool explains_errors_;
  ApiVersions versions_;
  int16_t version_ = 0;  // of the last request
  int32_t correlation_id_ = 0;
  Duration throttle_{};
};

}  // namespace millrace::kafka_client
