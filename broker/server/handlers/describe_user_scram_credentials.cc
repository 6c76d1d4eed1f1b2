// DescribeUserScramCredentials (50): no user has credentials, because SASL is not supported. kafka-configs sends this
// request when it describes the quotas of users, and fails if brokers do not serve it.

#include "broker/protocol/messages/describe_user_scram_credentials.h"

#include <map>

#include "broker/protocol/error_code.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

void handle_describe_user_scram_credentials(Services&, RequestContext,
                                            protocol::DescribeUserScramCredentialsRequest request,
                                            Reply<protocol::DescribeUserScramCredentialsResponse> reply) {
  using protocol::ErrorCode;
  std::map<std::string_view, int> mentions;
  if (request.users) {
    for (const auto& user : *request.users) ++mentions[user.name];
  }
  protocol::DescribeUserScramCredentialsResponse response;
  for (const auto& [user, count] : mentions) {
    auto& result = response.results.emplace_back();
    result.user = user;
    result.error_code = protocol::wire(count > 1 ? ErrorCode::duplicate_resource : ErrorCode::resource_not_found);
    result.error_message = count > 1 ? "the user appears more than once in the request" : "the user has no credentials";
  }
  reply.send(response);
}

}  // namespace

void run_describe_user_scram_credentials(RawRequest request) {
  run_typed<&handle_describe_user_scram_credentials>(std::move(request));
}

}  // namespace millrace::server::handlers
