#include "broker/protocol/messages/create_topics.h"

#include <set>

#include "broker/handlers/admin/mutation_charge.h"
#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/controller/controller.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;

metadata::NewTopic new_topic(const auto& asked) {
  metadata::NewTopic topic{
      .name = asked.name, .partitions = asked.num_partitions, .replication_factor = asked.replication_factor};
  for (const auto& assignment : asked.assignments) {
    std::vector<BrokerId> replicas;
    for (const int32_t id : assignment.broker_ids) replicas.emplace_back(id);
    topic.assignments.emplace_back(PartitionIndex{assignment.partition_index}, std::move(replicas));
  }
  for (const auto& config : asked.configs) topic.config.emplace_back(config.name, config.value);
  return topic;
}

int64_t created_partitions(const Services& services, const metadata::ClusterImage& image, const auto& asked) {
  if (image.find_topic(asked.name) != nullptr) return 0;
  if (!asked.assignments.empty()) return std::ssize(asked.assignments);
  if (asked.num_partitions != metadata::kDefaultCount) return asked.num_partitions;
  return metadata::effective_broker_int(image, metadata::kNumPartitions, *services.broker);
}

void add_configs(auto& out, const Services& services, const ConfigValues& set) {
  auto& configs = out.configs.emplace();
  for (const metadata::EffectiveConfig& config :
       metadata::describe_topic_config(*services.images->load(), set, *services.broker)) {
    auto& each = configs.emplace_back();
    each.name = config.name;
    each.value = config.value;
    each.read_only = config.read_only;
    each.config_source = static_cast<int8_t>(config.source);
  }
}

CreateTopicsResponse answer(const Services& services, const Access& access, const metadata::CreateTopicsReply& reply) {
  CreateTopicsResponse response;
  for (const auto& [name, topic] : reply.topics) {
    auto& out = response.topics.emplace_back();
    out.name = name;
    if (!topic) {
      set_outcome(out, topic.error());
      continue;
    }
    set_outcome(out, Unit{});
    out.topic_id = topic->id;
    if (!access.has(on_topic(Operation::describe_configs, name))) {
      out.topic_config_error_code = protocol::wire(protocol::ErrorCode::topic_authorization_failed);
      continue;
    }
    out.num_partitions = topic->partitions;
    out.replication_factor = static_cast<int16_t>(topic->replication_factor);
    add_configs(out, services, topic->config);
  }
  return response;
}

CreateTopicsResponse all_fail(const std::vector<std::string>& names, const Error& error) {
  CreateTopicsResponse response;
  for (const std::string& name : names) {
    auto& out = response.topics.emplace_back();
    out.name = name;
    set_outcome(out, error);
  }
  return response;
}

void handle_create_topics(Services& services, RequestContext context, CreateTopicsRequest request,
                          Reply<CreateTopicsResponse> reply) {
  metadata::CreateTopics command{.topics = {}, .validate_only = request.validate_only, .repeat_id = context.repeat_id};
  constexpr int16_t kFirstQuotaErrorVersion = 6;
  const auto charge = std::make_shared<MutationCharge>(context, context.version >= kFirstQuotaErrorVersion);
  const metadata::ImagePointer image = services.images->load();
  std::vector<std::string> names;
  std::set<std::string> refused;
  const Access access(services, context);
  const bool may_create_all = access.has(on_cluster(Operation::create));
  std::map<std::string, security::Denial> denials;
  for (const auto& asked : request.topics) {
    const auto need = on_topic(Operation::create, asked.name);
    std::optional<security::Denial> denied = may_create_all ? std::nullopt : access.deny(need);
    if (!denied && !request.validate_only) denied = access.begin_change(need);
    if (denied) {
      denials.emplace(asked.name, std::move(*denied));
      continue;
    }
    if (!request.validate_only && !charge->admit_new(asked.name, created_partitions(services, *image, asked))) {
      refused.insert(asked.name);
      continue;
    }
    command.topics.push_back(new_topic(asked));
    names.push_back(asked.name);
  }
  const auto respond = [&services, access, names, refused, denials,
                        charge](const Result<metadata::CreateTopicsReply>& made) {
    charge->settle(made);
    CreateTopicsResponse response = made ? answer(services, access, *made) : all_fail(names, made.error());
    for (const std::string& name : refused) {
      response.topics.emplace_back().name = name;
      MutationCharge::refuse(response.topics.back());
    }
    for (const auto& [name, denial] : denials) {
      response.topics.emplace_back().name = name;
      denial.set(response.topics.back());
    }
    response.throttle_time_ms = charge->throttle_time_ms();
    return response;
  };
  auto timed = std::make_shared<TimedReply<CreateTopicsResponse>>(std::move(reply));
  timed->expire_after(context, request.timeout_ms, [respond] {
    return respond(Error{Errc::timed_out, "the topic may still be created"});
  });
  services.controller->create_topics(std::move(command), timed->with(respond));
}

}  // namespace

void run_create_topics(RawRequest request) { run_typed<&handle_create_topics>(std::move(request)); }

}  // namespace millrace::server::handlers
