// The part of WireClient that manages mirrors.

#include "broker/kafka_client/admin/wire_calls.h"
#include "broker/kafka_client/features.h"
#include "broker/protocol/messages/manage_mirrors.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::admin {

Result<protocol::ManageMirrorsResponse> WireClient::manage_mirrors(const protocol::ManageMirrorsRequest& request) {
  constexpr int16_t kMirrorLevel = 10;
  constexpr Duration kTimeForSource = std::chrono::seconds(30);
  // Brokers do not announce this API, and those without it would close the connection.
  TRY_ASSIGN(const protocol::ApiVersionsResponse features, read(kafka_client::features_request()));
  TRY(status_of(features.error_code, std::nullopt, "ApiVersions"));
  int16_t level = 0;
  for (const auto& feature : features.finalized_features) {
    if (feature.name == kafka_client::kMillraceFeature) level = feature.max_version_level;
  }
  if (level < kMirrorLevel) return Error{Errc::unsupported_version, "mirrors need feature level millrace.version 10"};
  connection_->assume_support(protocol::ApiKey::manage_mirrors, {0, 0});
  const bool is_list = request.action == static_cast<int8_t>(protocol::MirrorAction::list);
  Result<protocol::ManageMirrorsResponse> response =
      connection_->call(request, protocol::ManageMirrorsRequest::kMaxVersion, is_list ? Duration() : kTimeForSource);
  if (!response) connection_.reset();
  return response;
}

}  // namespace millrace::admin
