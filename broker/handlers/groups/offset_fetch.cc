#include "broker/protocol/messages/offset_fetch.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/recovery.h"
#include "broker/protocol/error_code.h"
#include "broker/server/handler.h"
#include "broker/server/purgatory.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using coordinator::FetchOffsetsReply;
using protocol::ErrorCode;
using protocol::OffsetFetchRequest;
using protocol::OffsetFetchResponse;

constexpr int16_t kTopLevelErrorSince = 2;
constexpr int16_t kGroupsSince = 8;
constexpr int16_t kTopicIdSince = 10;
constexpr std::chrono::milliseconds kMetadataWaitMax{3000};  // longer than the time between two heartbeats
constexpr std::chrono::milliseconds kMetadataPollInterval{50};

// One group of the request, in the same form for all versions.
struct Asked {
  struct Topic {
    std::string name;  // "" when its id is unknown
    Uuid id;
    std::vector<int32_t> partitions;
    ErrorCode error = ErrorCode::none;
  };
  std::string group;
  std::optional<std::vector<Topic>> topics;  // none: all
  std::string member_id;
  coordinator::Epoch member_epoch = coordinator::kNoGeneration;
};

std::vector<Asked> asked_groups(const metadata::ClusterImage& image, OffsetFetchRequest& request, int16_t version) {
  std::vector<Asked> groups;
  if (version < kGroupsSince) {
    Asked& only = groups.emplace_back();
    only.group = std::move(request.group_id);
    if (request.topics) {
      only.topics.emplace();
      for (auto& topic : *request.topics) {
        only.topics->push_back({std::move(topic.name), {}, std::move(topic.partition_indexes)});
      }
    }
    return groups;
  }
  for (auto& source : request.groups) {
    Asked& asked = groups.emplace_back();
    asked.group = std::move(source.group_id);
    asked.member_id = source.member_id.value_or("");
    asked.member_epoch = coordinator::Epoch{source.member_epoch};
    if (!source.topics) continue;
    asked.topics.emplace();
    for (auto& topic : *source.topics) {
      std::string name = std::move(topic.name);
      if (version >= kTopicIdSince) {
        const metadata::TopicImage* found = image.find_topic(topic.topic_id);
        name = found != nullptr ? found->name : "";
      }
      asked.topics->push_back({std::move(name), topic.topic_id, std::move(topic.partition_indexes)});
    }
  }
  return groups;
}

void check_topics(const Access& access, Asked& asked, int16_t version) {
  if (!asked.topics) return;
  for (Asked::Topic& topic : *asked.topics) {
    if (version >= kTopicIdSince && topic.name.empty()) {
      topic.error = ErrorCode::unknown_topic_id;
    } else if (!access.may(on_topic(Operation::describe, topic.name))) {
      topic.error = ErrorCode::topic_authorization_failed;
    }
  }
}

ErrorCode error_of_topic(const Asked& asked, size_t index) {
  return asked.topics ? (*asked.topics)[index].error : ErrorCode::none;
}

void leave_out_denied(const Access& access, const Asked& asked, FetchOffsetsReply& reply) {
  if (!asked.topics) {
    std::erase_if(reply.topics,
                  [&](const auto& topic) { return !access.may(on_topic(Operation::describe, topic.first)); });
  }
  for (size_t i = 0; i < reply.topics.size(); ++i) {
    if (error_of_topic(asked, i) == ErrorCode::none) continue;
    for (auto& [index, offset] : reply.topics[i].second) offset = {};
  }
}

coordinator::FetchOffsetsCommand command_of(const Asked& asked, bool require_stable) {
  coordinator::FetchOffsetsCommand command;
  command.require_stable = require_stable;
  command.group = asked.group;
  command.member_id = asked.member_id;
  command.member_epoch = asked.member_epoch;
  if (!asked.topics) return command;
  command.topics.emplace();
  for (const Asked::Topic& topic : *asked.topics) {
    std::vector<PartitionIndex> partitions(topic.partitions.begin(), topic.partitions.end());
    command.topics->emplace_back(topic.name, std::move(partitions));
  }
  return command;
}

bool may_name_undeleted_topic(const metadata::ClusterImage& image, const coordinator::FetchOffsetsCommand& command) {
  if (recovery_of(image).trash.empty()) return false;
  return !command.topics || std::any_of(command.topics->begin(), command.topics->end(), [&](const auto& asked) {
    const metadata::TopicImage* const topic = image.find_topic(asked.first);
    return topic != nullptr && first_epoch_of(*topic) > LeaderEpoch{0};
  });
}

// Whether offsets are still in the trash although their topic has left it.
bool awaits_undeletion(const metadata::ClusterImage& image, const FetchOffsetsReply& all) {
  for (const auto& [name, partitions] : all.topics) {
    for (const auto& [index, offset] : partitions) {
      const metadata::TrashedTopic* const trashed = find_trashed(image, offset.topic_id);
      if (trashed != nullptr && name != trashed->name && image.find_topic(trashed->successor) != nullptr) return true;
    }
  }
  return false;
}

// Clients see an undeleted topic before the coordinator does. A consumer that finds no offset would reset its position.
void fetch_offsets(coordinator::GroupCoordinator& groups, const metadata::ImagePointer& image,
                   coordinator::FetchOffsetsCommand command, std::function<void(FetchOffsetsReply)> done) {
  if (!may_name_undeleted_topic(*image, command)) return groups.fetch_offsets(std::move(command), std::move(done));
  coordinator::FetchOffsetsCommand for_all = command;
  for_all.topics.reset();
  groups.fetch_offsets(std::move(for_all),
                       [&groups, image, command = std::move(command), done = std::move(done)](FetchOffsetsReply all) {
                         if (awaits_undeletion(*image, all))
                           return done({.error = coordinator::GroupErrc::coordinator_load_in_progress});
                         if (all.error != coordinator::GroupErrc::none || !command.topics) return done(std::move(all));
                         groups.fetch_offsets(command, done);
                       });
}

// Removes offsets that were committed for a deleted topic, even if a new topic has the same name. `image` is as new as
// the reply, so a topic that is missing in it was deleted.
void leave_out_deleted(const metadata::ClusterImage& image, const Asked& asked, FetchOffsetsReply& reply) {
  for (size_t i = 0; i < reply.topics.size(); ++i) {
    const Uuid& wanted = asked.topics ? (*asked.topics)[i].id : Uuid();
    const auto is_gone = [&](const Uuid& id) {
      if (id.is_zero()) return false;  // an earlier broker version did not store the id
      return wanted.is_zero() ? image.find_topic(id) == nullptr : id != wanted;
    };
    auto& partitions = reply.topics[i].second;
    if (!asked.topics) std::erase_if(partitions, [&](const auto& each) { return is_gone(each.second.topic_id); });
    for (auto& [index, offset] : partitions) {
      if (is_gone(offset.topic_id)) offset = {};
    }
  }
  if (!asked.topics) std::erase_if(reply.topics, [](const auto& topic) { return topic.second.empty(); });
}

template <class Partition>
Partition partition_of(PartitionIndex index, const coordinator::FetchedOffset& offset, ErrorCode error) {
  Partition partition;
  partition.partition_index = index.value();
  partition.committed_offset = offset.offset.value();
  partition.committed_leader_epoch = offset.leader_epoch.value();
  partition.metadata = offset.metadata;
  partition.error_code = protocol::wire(offset.is_unstable ? ErrorCode::unstable_offset_commit : error);
  return partition;
}

OffsetFetchResponse single_group(const Asked& asked, const FetchOffsetsReply& reply, int16_t version) {
  using Topic = OffsetFetchResponse::OffsetFetchResponseTopic;
  using Partition = OffsetFetchResponse::OffsetFetchResponsePartition;
  OffsetFetchResponse response;
  if (reply.error != coordinator::GroupErrc::none) {
    response.error_code = wire(reply.error);
    if (version >= kTopLevelErrorSince || !asked.topics) return response;
    // Version 1 has no top-level error, so each partition gets the error.
    for (const Asked::Topic& topic : *asked.topics) {
      Topic& to = response.topics.emplace_back();
      to.name = topic.name;
      for (int32_t index : topic.partitions) {
        to.partitions.push_back(
            partition_of<Partition>(PartitionIndex{index}, {}, static_cast<ErrorCode>(wire(reply.error))));
      }
    }
    return response;
  }
  for (const auto& [name, partitions] : reply.topics) {
    const ErrorCode error = error_of_topic(asked, response.topics.size());
    Topic& to = response.topics.emplace_back();
    to.name = name;
    for (const auto& [index, offset] : partitions) {
      to.partitions.push_back(partition_of<Partition>(index, offset, error));
    }
  }
  return response;
}

OffsetFetchResponse::OffsetFetchResponseGroup group_of(const metadata::ClusterImage& image, const Asked& asked,
                                                       const FetchOffsetsReply& reply, int16_t version) {
  using Topic = OffsetFetchResponse::OffsetFetchResponseTopics;
  using Partition = OffsetFetchResponse::OffsetFetchResponsePartitions;
  OffsetFetchResponse::OffsetFetchResponseGroup group;
  group.group_id = asked.group;
  group.error_code = wire(reply.error);
  if (reply.error != coordinator::GroupErrc::none) return group;
  for (size_t i = 0; i < reply.topics.size(); ++i) {
    const auto& [name, partitions] = reply.topics[i];
    Topic to;
    to.name = name;
    const ErrorCode error = error_of_topic(asked, i);
    if (version >= kTopicIdSince && asked.topics) {
      to.topic_id = (*asked.topics)[i].id;
    } else if (version >= kTopicIdSince) {
      const metadata::TopicImage* topic = image.find_topic(name);
      if (topic == nullptr) continue;  // deleted meanwhile: its id is unknown
      to.topic_id = topic->id;
    }
    for (const auto& [index, offset] : partitions) {
      to.partitions.push_back(partition_of<Partition>(index, offset, error));
    }
    group.topics.push_back(std::move(to));
  }
  return group;
}

// Whether the client may have seen an undeleted topic that this broker does not know yet.
bool may_miss_undeletion(const Services& services, const RequestContext& context, const OffsetFetchRequest& request) {
  const metadata::ImagePointer image = services.images->load();
  if (recovery_of(*image).trash.empty() || context.version >= kTopicIdSince) return false;
  const auto names_unknown = [&](const auto& topics) {
    return topics && std::any_of(topics->begin(), topics->end(),
                                 [&](const auto& topic) { return image->find_topic(topic.name) == nullptr; });
  };
  const bool is_unknown =
      names_unknown(request.topics) || std::any_of(request.groups.begin(), request.groups.end(),
                                                   [&](const auto& group) { return names_unknown(group.topics); });
  return is_unknown && services.knows_metadata_of && !services.knows_metadata_of(context.received_at);
}

void fetch_now(Services& services, const RequestContext& context, OffsetFetchRequest request,
               Reply<OffsetFetchResponse> reply) {
  const bool is_in_doubt = may_miss_undeletion(services, context, request);
  const int16_t version = context.version;
  const metadata::ImagePointer image = services.images->load();
  auto asked = std::make_shared<std::vector<Asked>>(asked_groups(*image, request, version));
  const Access access(services, context);
  const bool require_stable = request.require_stable;
  Gather<FetchOffsetsReply>::run(
      asked->size(),
      [&](size_t i, std::function<void(FetchOffsetsReply)> done) {
        if (!access.may(on_group(Operation::describe, (*asked)[i].group))) return done({.error = kGroupDenied});
        if (is_in_doubt) return done({.error = coordinator::GroupErrc::coordinator_load_in_progress});
        check_topics(access, (*asked)[i], version);
        fetch_offsets(*services.groups, image, command_of((*asked)[i], require_stable), std::move(done));
      },
      [&services, access, asked, version, shared = share(std::move(reply))](std::vector<FetchOffsetsReply> replies) {
        const metadata::ImagePointer now = services.images->load();
        for (size_t i = 0; i < replies.size(); ++i) {
          leave_out_deleted(*now, (*asked)[i], replies[i]);
          leave_out_denied(access, (*asked)[i], replies[i]);
        }
        if (version < kGroupsSince) return shared->send(single_group(asked->front(), replies.front(), version));
        OffsetFetchResponse response;
        for (size_t i = 0; i < replies.size(); ++i) {
          response.groups.push_back(group_of(*now, (*asked)[i], replies[i], version));
        }
        shared->send(response);
      });
}

struct WaitingFetch {
  RequestContext context;
  OffsetFetchRequest request;
  Reply<OffsetFetchResponse> reply;
};

// Waits until a heartbeat has shown that this broker's metadata is as new as the request.
void fetch_later(Services& services, const std::shared_ptr<WaitingFetch>& fetch) {
  const TimePoint next = services.clock->now() + kMetadataPollInterval;
  const auto finish = [&services, fetch, next](WakeReason /*reason*/) {
    const TimePoint now = services.clock->now();
    // The wait ends early if the client is gone, the broker shuts down or the purgatory is full.
    const bool may_wait = now >= next && now < fetch->context.received_at + kMetadataWaitMax;
    if (may_wait && may_miss_undeletion(services, fetch->context, fetch->request)) return fetch_later(services, fetch);
    fetch_now(services, fetch->context, std::move(fetch->request), std::move(fetch->reply));
  };
  services.purgatory->park({.loop = &fetch->context.loop(),
                            .ready = [] { return false; },
                            .finish = finish,
                            .client = watch_key(fetch->context.connection.get())},
                           {}, next);
}

}  // namespace

void handle_offset_fetch(Services& services, RequestContext context, OffsetFetchRequest request,
                         Reply<OffsetFetchResponse> reply) {
  if (!may_miss_undeletion(services, context, request)) {
    return fetch_now(services, context, std::move(request), std::move(reply));
  }
  fetch_later(services,
              std::make_shared<WaitingFetch>(WaitingFetch{std::move(context), std::move(request), std::move(reply)}));
}

void run_offset_fetch(RawRequest request) { run_typed<&handle_offset_fetch>(std::move(request)); }

}  // namespace millrace::server::handlers
