#include "broker/kafka_client/admin/registry_call.h"
#include "broker/kafka_client/cluster.h"
#include "broker/schemas/client/transports.h"

namespace millrace::schema_client {
namespace {

protocol::CallRegistryRequest request_of(const Call& call) {
  return {.method = call.method, .target = call.target, .body = Bytes::copy_of(call.body)};
}

Result<Reply> reply_of(const Result<protocol::CallRegistryResponse>& response) {
  if (!response) return response.error();
  if (response->http_status == 0) return Error{Errc::unsupported_version, "the cluster runs no schema registry"};
  return Reply{response->http_status, std::string(response->body.text())};
}

}  // namespace

Client over_kafka(kafka_client::Cluster& cluster) {
  return Client([&cluster](const Call& call) {
    return reply_of(kafka_client::call_registry([&cluster] { return cluster.any(); }, request_of(call)));
  });
}

Client over_kafka(admin::Client& kafka, bool is_for_tenant) {
  return Client([&kafka, is_for_tenant](Call call) {
    if (is_for_tenant)
      call.target += call.target.find('?') == std::string::npos ? "?forTenant=true" : "&forTenant=true";
    return reply_of(kafka.call_registry(request_of(call)));
  });
}

}  // namespace millrace::schema_client
