#include "cli/mirrors/mirror_client.h"

#include "broker/kafka_client/error_words.h"
#include "broker/kafka_client/features.h"
#include "broker/protocol/error_code.h"

namespace millrace::cli {
namespace {

Errc mirror_errc(int16_t code) {
  switch (static_cast<protocol::ErrorCode>(code)) {
    case protocol::ErrorCode::not_controller:
      return Errc::not_controller;
    case protocol::ErrorCode::request_timed_out:
      return Errc::timed_out;
    case protocol::ErrorCode::invalid_config:
      return Errc::invalid_config;
    default:
      return Errc::invalid_argument;
  }
}

Result<MirrorAnswer> send_mirror_request(kafka_client::Cluster& cluster, const MirrorRequest& request) {
  TRY_ASSIGN(kafka_client::Connection* const broker, cluster.any());
  // Brokers do not announce the API, and those without it would close the connection.
  TRY_ASSIGN(const protocol::ApiVersionsResponse features, broker->call(kafka_client::features_request()));
  if (!kafka_client::supports_level(features, kMirrorLevel)) {
    return Error{Errc::unsupported_version,
                 "this cluster has no mirrors, because it does not run a recent release of Millrace; -b must name the "
                 "cluster that receives the copy"};
  }
  broker->assume_support(MirrorRequest::kApiKey, {0, 0});
  return broker->call(request, MirrorRequest::kMaxVersion, kafka_client::kFailureMax);
}

}  // namespace

Result<MirrorAnswer> manage_mirrors(kafka_client::Cluster& cluster, MirrorAction action, MirrorRequest request,
                                    Duration patience) {
  constexpr Duration kRetryPause = std::chrono::milliseconds(250);
  request.action = static_cast<int8_t>(action);
  // This fails at once for a wrong address, and finds the brokers that can take over from the first one.
  if (cluster.brokers().empty()) TRY(cluster.view(std::vector<std::string>()));
  kafka_client::Waiter& waiter = *cluster.transport().waiter;
  for (const TimePoint end = waiter.clock().now() + patience;;) {
    Result<MirrorAnswer> answer = send_mirror_request(cluster, request);
    if (answer && answer->error_code == 0) return answer;
    const Error error =
        answer ? Error{mirror_errc(answer->error_code), admin::words_of(answer->error_code, answer->error_message)}
               : answer.error();
    if (!admin::is_unreachable(error.code) || waiter.clock().now() >= end) return error;
    TRY(waiter.wait(kRetryPause, [] { return false; }));
  }
}

}  // namespace millrace::cli
