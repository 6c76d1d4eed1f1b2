// DescribeUserScramCredentials (50): the mechanisms for which users have credentials. It tells no salt and no key.

#include "broker/protocol/messages/describe_user_scram_credentials.h"

#include <map>

#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/users.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::DescribeUserScramCredentialsResponse;

void add_credentials(DescribeUserScramCredentialsResponse& response, std::string_view name,
                     const metadata::User& user) {
  auto& result = response.results.emplace_back();
  result.user = name;
  result.error_message.reset();
  for (const auto& [mechanism, credential] : user.scram) {
    result.credential_infos.push_back(
        {.mechanism = static_cast<int8_t>(mechanism), .iterations = credential.iterations});
  }
}

void handle_describe_user_scram_credentials(Services& services, RequestContext context,
                                            protocol::DescribeUserScramCredentialsRequest request,
                                            Reply<DescribeUserScramCredentialsResponse> reply) {
  using protocol::ErrorCode;
  if (!request.users) request.users.emplace();
  DescribeUserScramCredentialsResponse response;
  if (const auto denied = Access(services, context).deny(on_cluster(Operation::describe))) {
    denied->set(response);
    for (size_t i = 0; i < request.users->size(); ++i) denied->set(response.results.emplace_back());
    return reply.send(response);
  }
  const std::shared_ptr<const metadata::Users> users = services.images->load()->users;
  if (request.users->empty() && users) {
    for (const auto& [name, user] : users->by_name) {
      if (!user.scram.empty()) add_credentials(response, name, user);
    }
  }
  std::map<std::string_view, int> mentions;
  for (const auto& user : *request.users) ++mentions[user.name];
  for (const auto& [name, count] : mentions) {
    const metadata::User* const user = users ? users->by_name.find(name) : nullptr;
    if (count == 1 && user != nullptr && !user->scram.empty()) {
      add_credentials(response, name, *user);
      continue;
    }
    auto& result = response.results.emplace_back();
    result.user = name;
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
