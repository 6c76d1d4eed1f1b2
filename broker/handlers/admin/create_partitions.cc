#include "broker/protocol/messages/create_partitions.h"

#include <set>

#include "broker/handlers/admin/mutation_charge.h"
#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/controller/controller.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::CreatePartitionsRequest;
using protocol::CreatePartitionsResponse;

metadata::GrowTopic grow_topic(const auto& asked) {
  metadata::GrowTopic grow{.name = asked.name, .count = asked.count, .assignments = std::nullopt};
  if (!asked.assignments) return grow;
  grow.assignments.emplace();
  for (const auto& assignment : *asked.assignments) {
    auto& replicas = grow.assignments->emplace_back();
    for (const int32_t id : assignment.broker_ids) replicas.emplace_back(id);
  }
  return grow;
}

int64_t added_partitions(const metadata::ClusterImage& image, const auto& asked) {
  const metadata::TopicImage* topic = image.find_topic(asked.name);
  return topic == nullptr ? 0 : asked.count - static_cast<int64_t>(topic->partitions.size());
}

CreatePartitionsResponse all_fail(const std::vector<std::string>& names, const Error& error) {
  CreatePartitionsResponse response;
  for (const std::string& name : names) {
    auto& out = response.results.emplace_back();
    out.name = name;
    set_outcome(out, error);
  }
  return response;
}

CreatePartitionsResponse answer(const metadata::CreatePartitionsReply& reply) {
  CreatePartitionsResponse response;
  for (const auto& [name, outcome] : reply.topics) {
    auto& out = response.results.emplace_back();
    out.name = name;
    if (!outcome) set_outcome(out, outcome.error());
  }
  return response;
}

void handle_create_partitions(Services& services, RequestContext context, CreatePartitionsRequest request,
                              Reply<CreatePartitionsResponse> reply) {
  metadata::CreatePartitions command{.topics = {}, .validate_only = request.validate_only};
  constexpr int16_t kFirstQuotaErrorVersion = 3;
  const auto charge = std::make_shared<MutationCharge>(context, context.version >= kFirstQuotaErrorVersion);
  const metadata::ImagePointer image = services.images->load();
  std::vector<std::string> names;
  std::set<std::string> refused;
  const Access access(services, context);
  std::map<std::string, security::Denial> denials;
  for (const auto& asked : request.topics) {
    const auto need = on_topic(Operation::alter, asked.name);
    if (auto denied = request.validate_only ? access.deny(need)
                                            : access.deny_change(need, std::to_string(asked.count) + " partitions")) {
      denials.emplace(asked.name, std::move(*denied));
      continue;
    }
    if (!request.validate_only && !charge->admit_new(asked.name, added_partitions(*image, asked))) {
      refused.insert(asked.name);
      continue;
    }
    command.topics.push_back(grow_topic(asked));
    names.push_back(asked.name);
  }
  const auto respond = [names, refused, denials, charge](const Result<metadata::CreatePartitionsReply>& made) {
    charge->settle(made);
    CreatePartitionsResponse response = made ? answer(*made) : all_fail(names, made.error());
    for (const std::string& name : refused) {
      response.results.emplace_back().name = name;
      MutationCharge::refuse(response.results.back());
    }
    for (const auto& [name, denial] : denials) {
      response.results.emplace_back().name = name;
      denial.set(response.results.back());
    }
    response.throttle_time_ms = charge->throttle_time_ms();
    return response;
  };
  auto timed = std::make_shared<TimedReply<CreatePartitionsResponse>>(std::move(reply));
  timed->expire_after(context, request.timeout_ms, [respond] {
    return respond(Error{Errc::timed_out, "the partitions may still be added"});
  });
  services.controller->create_partitions(std::move(command), timed->with(respond));
}

}  // namespace

void run_create_partitions(RawRequest request) { run_typed<&handle_create_partitions>(std::move(request)); }

}  // namespace millrace::server::handlers
