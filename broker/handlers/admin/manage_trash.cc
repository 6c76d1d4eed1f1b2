// ManageTrash (20002): lists, undeletes and purges deleted topics.
#include "broker/protocol/messages/manage_trash.h"

#include <algorithm>

#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/commands/recovery_commands.h"
#include "broker/metadata/config/recovery_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/controller/controller.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/trash_size.h"
#include "broker/metadata/state/recovery_report.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

namespace {

using protocol::ManageTrashRequest;
using protocol::ManageTrashResponse;

enum class TrashAction : int8_t { list, undelete, purge };
constexpr int32_t kTrashTimeoutMs = 20'000;

void list_trash(const metadata::ClusterImage& image, const Access& access, const std::string& name,
                ManageTrashResponse& response) {
  for (const auto& [id, topic] : recovery_of(image).trash) {
    if (!name.empty() && topic->name != name) continue;
    if (!topic->successor.is_zero() || !access.has(on_topic(Operation::describe, topic->name))) continue;
    response.topics.push_back({id, topic->name, static_cast<int32_t>(topic->partitions.size()),
                               lost_partitions(image, *topic), topic->deleted_ms, estimated_bytes(image, *topic)});
  }
  std::sort(response.topics.begin(), response.topics.end(),
            [](const auto& a, const auto& b) { return a.deleted_ms > b.deleted_ms; });
}

// Another name has other ACLs, so choosing it amounts to reading one topic and writing to the other.
std::optional<security::Denial> deny_trash_change(const Access& access, TrashAction action, const std::string& former,
                                                  const std::string& name) {
  std::optional<security::Denial> denial;
  if (!access.has(on_cluster(Operation::remove))) denial = access.deny(on_topic(Operation::remove, former));
  if (action == TrashAction::purge)
    return denial ? denial : access.begin_change(on_topic(Operation::remove, former), "purge");
  if (!denial && name != former) denial = access.deny(on_topic(Operation::read, former));
  // Clients cannot write to the registry's topic, so they must not bring their own records under its name.
  if (!denial && name != former && name == metadata::kSchemasTopic) denial = access.deny(on_cluster(Operation::alter));
  if (!denial && name != former) denial = access.deny(on_topic(Operation::write, name));
  if (!denial && !access.has(on_cluster(Operation::create))) denial = access.deny(on_topic(Operation::create, name));
  return denial ? denial : access.begin_change(on_topic(Operation::create, name), "undelete " + former);
}

void handle_manage_trash(Services& services, RequestContext context, ManageTrashRequest request,
                         Reply<ManageTrashResponse> reply) {
  const Access access(services, context);
  const metadata::ImagePointer image = services.images->load();
  ManageTrashResponse response;
  response.retention_ms = trash_retention_ms(*image, *services.broker);
  response.backup_retention_ms =
      has_backup(*image) ? effective_broker_int(*image, metadata::kBackupRetentionMs, *services.broker) : -1;
  const auto action = static_cast<TrashAction>(request.action);
  if (action == TrashAction::list) list_trash(*image, access, request.former_name, response);
  const auto answer = [response](Status outcome) {
    if (!outcome && outcome.error().code == Errc::would_block) outcome.error().code = Errc::timed_out;
    ManageTrashResponse result = response;
    set_outcome(result, outcome);
    return result;
  };
  if (action == TrashAction::list) return reply.send(answer(ok()));
  if (action != TrashAction::undelete && action != TrashAction::purge)
    return reply.send(answer(Error{Errc::invalid_argument, "the action is unknown"}));
  const metadata::TrashedTopic* const topic = find_trashed(*image, request.topic_id);
  if (topic == nullptr || !access.may(on_topic(Operation::describe, topic->name))) {
    return reply.send(answer(Error{Errc::unknown_topic_id, "the trash has no such topic"}));
  }
  const std::string& name = request.new_name.empty() ? topic->name : request.new_name;
  if (const auto denial = deny_trash_change(access, action, topic->name, name))
    return reply.send(denial->as<ManageTrashResponse>());

  metadata::ChangeRecovery command{metadata::PurgeTopic{topic->id}};
  if (action == TrashAction::undelete) command.change = metadata::UndeleteTopic{topic->id, name, request.allow_partial};
  auto timed = std::make_shared<TimedReply<ManageTrashResponse>>(std::move(reply));
  timed->expire_after(context, kTrashTimeoutMs, [answer] { return answer(Errc::timed_out); });
  services.controller->change_recovery(std::move(command), timed->with(answer));
}

}  // namespace

void run_manage_trash(RawRequest request) { run_typed<&handle_manage_trash>(std::move(request)); }

}  // namespace millrace::server::handlers
