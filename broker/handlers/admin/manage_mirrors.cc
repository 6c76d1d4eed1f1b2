// ManageMirrors (20006), which `millrace mirror`, the operator and a standby send, and MirrorStep (20007) between
// brokers.
#include <array>

#include "broker/base/printable.h"
#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/mirror/host/mirrors.h"
#include "broker/protocol/messages/mirror_step.h"
#include "broker/protocol/mirror_api.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

namespace {

using protocol::ManageMirrorsResponse;
using protocol::MirrorAction;

mirror::Mirrors* mirrors_of(const Services& services) { return services.mirrors ? services.mirrors() : nullptr; }

protocol::ErrorCode mirrors_error_code(Errc code) {
  using protocol::ErrorCode;
  if (code == Errc::not_found) return ErrorCode::resource_not_found;
  const bool is_lasting = code == Errc::invalid_config || code == Errc::policy_violation ||
                          code == Errc::invalid_argument || code == Errc::unsupported_version ||
                          code == Errc::invalid_topic || code == Errc::disk_full;
  return is_lasting ? admin_error_code(code) : ErrorCode::request_timed_out;
}

ManageMirrorsResponse mirrors_answer(Result<ManageMirrorsResponse> result) {
  if (result) {
    set_outcome(*result, Unit{});
    return *std::move(result);
  }
  const Error& error = result.error();
  ManageMirrorsResponse response;
  response.error_code = protocol::wire(mirrors_error_code(error.code));
  response.error_message = printable(error.context.empty() ? error.to_string() : error.context);
  if (error.code == Errc::conflict) response.error_message = "the mirror has changed meanwhile; try again";
  return response;
}

// For the audit log; empty if the request changes nothing.
std::string change_of_mirror(const protocol::ManageMirrorsRequest& request) {
  constexpr std::array<std::string_view, 10> kVerbs{"",       "",        "create", "put",    "pause",
                                                    "resume", "promote", "",       "delete", "hand over topics of"};
  const auto index = static_cast<size_t>(static_cast<uint8_t>(request.action));
  if (index >= kVerbs.size() || kVerbs.at(index).empty()) return "";
  return std::string(kVerbs.at(index)) + " mirror " + request.name + (request.force ? " by force" : "") +
         (request.truncates ? " and truncate" : "");
}

// A mirror makes brokers connect to any host, and can read and replace any topic. So only its status needs no ALTER.
void handle_manage_mirrors(Services& services, RequestContext context, protocol::ManageMirrorsRequest request,
                           Reply<ManageMirrorsResponse> reply) {
  const Access access(services, context);
  const auto action = static_cast<MirrorAction>(request.action);
  const bool describes = action == MirrorAction::list || action == MirrorAction::describe;
  const security::Need need = on_cluster(describes ? Operation::describe : Operation::alter);
  const std::string change = change_of_mirror(request);
  if (const auto denial = change.empty() ? access.deny(need) : access.deny_change(need, change))
    return reply.send(denial->as<ManageMirrorsResponse>());
  // A client that may speak for another cluster can change this one's ACLs through a mirror.
  if (!access.has(on_cluster(Operation::alter))) request.cluster_id.clear();
  mirror::Mirrors* const mirrors = mirrors_of(services);
  if (mirrors == nullptr)
    return reply.send(mirrors_answer(Error{Errc::timed_out, "the controller's broker is starting"}));
  mirrors->manage(std::move(request), context.connection->listener,
                  std::make_shared<TimedReply<ManageMirrorsResponse>>(std::move(reply))->with(&mirrors_answer));
}

void handle_mirror_step(Services& services, RequestContext /*context*/, protocol::MirrorStepRequest request,
                        Reply<protocol::MirrorStepResponse> reply) {
  const auto done =
      [shared = std::make_shared<Reply<protocol::MirrorStepResponse>>(std::move(reply))](const Result<Bytes>& body) {
        if (body) return shared->send({.failure = std::nullopt, .body = *body});
        shared->send(
            {.failure = body.error().context.empty() ? body.error().to_string() : body.error().context, .body = {}});
      };
  mirror::Mirrors* const mirrors = mirrors_of(services);
  if (mirrors == nullptr) return done(Error{Errc::timed_out, "it is starting"});
  mirrors->take_step(request.step, std::move(request.body), done);
}

}  // namespace

void run_manage_mirrors(RawRequest request) { run_typed<&handle_manage_mirrors>(std::move(request)); }
void run_mirror_step(RawRequest request) { run_typed<&handle_mirror_step>(std::move(request)); }

}  // namespace millrace::server::handlers
