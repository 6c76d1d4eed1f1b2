#include "broker/groups/state/migration.h"

#include <algorithm>

#include "broker/groups/state/partition_lists.h"
#include "broker/groups/state/record_codec.h"
#include "broker/protocol/messages/consumer_protocol.h"

namespace millrace::coordinator {
namespace {

using protocol::ConsumerProtocolAssignment;
using protocol::ConsumerProtocolSubscription;

// Later versions only add fields at the end.
template <class Message>
std::optional<Message> read_embedded(const Bytes& bytes) {
  protocol::Reader reader(bytes);
  const int16_t version = reader.int16();
  if (version < 0) return std::nullopt;
  Message message;
  message.read(reader, std::min(version, Message::kMaxVersion));
  return reader.ok() ? std::optional(std::move(message)) : std::nullopt;
}

template <class Topic>
Partitions with_ids(const std::vector<Topic>& topics, const ClusterView& cluster) {
  Partitions partitions;
  for (const Topic& topic : topics) {
    const std::optional<TopicShape> shape = cluster.find_topic(topic.topic);
    for (const int32_t index : topic.partitions) {
      if (shape && index >= 0 && index < shape->partitions) partitions.push_back({shape->id, index});
    }
  }
  return sorted_set(std::move(partitions));
}

// The members of these assignors do not need the user data of an assignment. librdkafka's sticky assignor sends some.
bool is_stock_assignor(const std::optional<std::string>& name) {
  return name == "range" || name == "roundrobin" || name == "sticky" || name == "cooperative-sticky";
}

Error cannot_convert(const char* reason) {
  return {Errc::invalid_argument, std::string("The classic group cannot become a consumer group: ") + reason};
}

Result<Partitions> assignment_of(const Group& group, const Member& member, const ClusterView& cluster) {
  if (member.assignment.empty()) return Partitions();
  const auto assignment = read_embedded<ConsumerProtocolAssignment>(member.assignment);
  if (!assignment) return cannot_convert("the assignment of a member is malformed.");
  if (assignment->user_data && !assignment->user_data->empty() && !is_stock_assignor(group.protocol)) {
    return cannot_convert("it uses a custom assignor.");
  }
  return with_ids(assignment->assigned_partitions, cluster);
}

}  // namespace

std::optional<ClassicSubscription> read_subscription(const Bytes& metadata, const ClusterView& cluster) {
  auto read = read_embedded<ConsumerProtocolSubscription>(metadata);
  if (!read || read->topics.size() > kSubscribedNamesMax) return std::nullopt;
  if (read->rack_id == "") read->rack_id.reset();
  return ClassicSubscription{sorted_set(std::move(read->topics)), with_ids(read->owned_partitions, cluster),
                             std::move(read->rack_id)};
}

Bytes write_assignment(const Partitions& partitions, const Profile::Classic& member, const ClusterView& cluster) {
  ConsumerProtocolAssignment assignment;
  auto& topics = assignment.assigned_partitions;
  for (const PartitionId& partition : partitions) {
    const std::string* name = cluster.name_of(partition.topic);
    if (name == nullptr) continue;
    if (topics.empty() || topics.back().topic != *name) topics.emplace_back().topic = *name;
    topics.back().partitions.push_back(partition.index);
  }
  const int16_t version = std::clamp(protocol::Reader(member.protocols.front().metadata).int16(), int16_t{0},
                                     ConsumerProtocolAssignment::kMaxVersion);
  return prefixed(version, assignment, version);
}

const JoinProtocol* common_protocol(const ConsumerGroup& group, const std::vector<JoinProtocol>& protocols,
                                    const ConsumerMember* ignored) {
  for (const JoinProtocol& candidate : protocols) {
    const bool is_common = std::all_of(group.members().begin(), group.members().end(), [&](const auto& member) {
      const auto& classic = member.second->profile().classic;
      return !classic || member.second.get() == ignored ||
             std::any_of(classic->protocols.begin(), classic->protocols.end(),
                         [&](const JoinProtocol& own) { return own.name == candidate.name; });
    });
    if (is_common) return &candidate;
  }
  return nullptr;
}

Result<ConsumerGroup> to_consumer_group(const Group& classic, const ClusterView& cluster) {
  if (!classic.members.empty() && classic.protocol_type != kConsumerProtocolType) {
    return cannot_convert("its members are not consumers.");
  }
  ConsumerGroup group;
  group.version.epoch = group.assigned.epoch = std::max(classic.generation, Epoch{1});
  std::vector<std::pair<std::string, Partitions>> claims;
  for (const auto& [id, member] : classic.members) {
    auto subscription =
        member->protocols.empty() ? std::nullopt : read_subscription(member->protocols.front().metadata, cluster);
    if (!subscription) return cannot_convert("the subscription of a member is malformed.");
    TRY_ASSIGN(Partitions assignment, assignment_of(classic, *member, cluster));
    Holding holding{.epoch = classic.generation, .previous_epoch = classic.generation};
    for (const PartitionId& partition : assignment) holding.assigned.emplace(partition, classic.generation);
    group.set_profile(id, std::make_shared<const Profile>(
                              Profile{.instance_id = member->instance_id,
                                      .rack = std::move(subscription->rack),
                                      .client_id = member->client_id,
                                      .client_host = member->client_host,
                                      .topics = std::move(subscription->topics),
                                      .rebalance_timeout_ms = member->rebalance_timeout_ms,
                                      .classic = Profile::Classic{member->session_timeout_ms, member->protocols}}));
    group.set_target(id, std::make_shared<const Partitions>(std::move(assignment)));
    group.set_holding(id, std::make_shared<const Holding>(std::move(holding)));
    claims.emplace_back(id, std::move(subscription->owned));
  }
  // Between the two rounds of a cooperative rebalance, members still consume partitions that no assignment has.
  for (const auto& [id, owned] : claims) {
    Holding holding = group.find(id)->holding();
    for (const PartitionId& partition : owned) {
      if (!group.is_owned(partition)) holding.revoking.emplace(partition, classic.generation);
    }
    if (!holding.revoking.empty()) group.set_holding(id, std::make_shared<const Holding>(std::move(holding)));
  }
  return group;
}

std::optional<Group> to_classic_group(const std::string& id, const ConsumerGroup& group, const ClusterView& cluster) {
  const auto& members = group.members();
  const auto is_current = [&](const auto& member) { return member.second->holding().epoch == group.assigned.epoch; };
  if (!group.has_only_classic_members() || !std::all_of(members.begin(), members.end(), is_current))
    return std::nullopt;
  Group classic;
  classic.id = id;
  classic.protocol_type = kConsumerProtocolType;
  classic.generation = group.assigned.epoch;
  classic.phase_since = group.assigned.at;
  if (members.empty()) return classic;
  const JoinProtocol* common = common_protocol(group, members.begin()->second->profile().classic->protocols);
  if (common == nullptr) return std::nullopt;
  classic.protocol = common->name;
  classic.phase = GroupPhase::stable;
  for (const auto& [member_id, member] : members) {
    const Profile& profile = member->profile();
    classic.add(std::make_shared<Member>(
        Member{.id = member_id,
               .instance_id = profile.instance_id,
               .client_id = profile.client_id,
               .client_host = profile.client_host,
               .rebalance_timeout_ms = profile.rebalance_timeout_ms,
               .session_timeout_ms = profile.classic->session_timeout_ms,
               .protocols = profile.classic->protocols,
               .assignment = write_assignment(member->holding().owned(), *profile.classic, cluster),
               .is_new = false}));
    if (profile.instance_id) classic.instances.put(*profile.instance_id, member_id);
  }
  return classic;
}

}  // namespace millrace::coordinator
