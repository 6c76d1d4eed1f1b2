#include <algorithm>
#include <set>

#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/controller/schema_decisions.h"
#include "broker/metadata/controller/tier_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/metadata/placement/partition_limits.h"
#include "broker/metadata/placement/placement.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {
namespace {

// The planned state of a topic.
struct Plan {
  std::vector<Replicas> partitions;
  ConfigValues config;
};

Result<ConfigValues> plan_config(const NewTopic& topic) {
  ConfigValues config;
  for (const auto& [name, value] : topic.config) {
    if (!value) return Error{Errc::invalid_config, name + " has no value"};
    TRY_ASSIGN(std::string normalized, normalize_topic_config(name, *value));
    if (!config.emplace(name, std::move(normalized)).second) {
      return Error{Errc::invalid_config, name + " is given twice"};
    }
  }
  return config;
}

Result<std::vector<Replicas>> plan_manual(const ClusterImage& image, const NewTopic& topic) {
  if (topic.partitions != kDefaultCount || topic.replication_factor != kDefaultCount) {
    return Error{
        Errc::invalid_argument,
        "with a manual replica assignment, the number of partitions and the replication factor must both be -1"};
  }
  std::vector<Replicas> placed(topic.assignments.size());
  for (const auto& [index, replicas] : topic.assignments) {
    if (index.value() < 0 || static_cast<size_t>(index.value()) >= placed.size()) {
      return Error{Errc::invalid_replica_assignment, "partition numbers must begin at 0 and have no gaps"};
    }
    Replicas& place = placed[static_cast<size_t>(index.value())];
    if (!place.empty()) {
      return Error{Errc::invalid_replica_assignment,
                   "partition " + std::to_string(index.value()) + " is assigned twice"};
    }
    TRY(check_assignment(image, index, replicas, topic.assignments.front().second.size()));
    place = replicas;
  }
  return placed;
}

Result<std::vector<Replicas>> plan_placement(const ClusterImage& image, const NewTopic& topic,
                                             const DecisionContext& context, uint64_t seed) {
  if (!topic.assignments.empty()) return plan_manual(image, topic);
  if (topic.partitions == 0 || topic.partitions < kDefaultCount) {
    return Error{Errc::invalid_partitions, std::to_string(topic.partitions) + " partitions"};
  }
  if (topic.replication_factor == 0 || topic.replication_factor < kDefaultCount) {
    return Error{Errc::invalid_replication_factor, "replication factor " + std::to_string(topic.replication_factor)};
  }
  const auto or_default = [&](int32_t asked, const ConfigKey& key) {
    return asked == kDefaultCount ? static_cast<int32_t>(effective_broker_int(image, key, context.config)) : asked;
  };
  const int32_t partitions = or_default(topic.partitions, kNumPartitions);
  if (partitions > kPartitionsPerCommandMax) {
    return Error{Errc::invalid_partitions, std::to_string(partitions) + " partitions are more than the " +
                                               std::to_string(kPartitionsPerCommandMax) +
                                               " that one request can create"};
  }
  const int32_t factor = or_default(topic.replication_factor, kDefaultReplicationFactor);
  return place_partitions(image, {}, partitions, factor, seed, pressures_for(image, context, partitions, factor));
}

// Returns the name of a topic that folds to `folded`, or "". Looks up each spelling if there are few.
std::string_view find_folded(const ClusterImage& image, const std::string& folded) {
  constexpr size_t kSeparatorsMax = 8;
  std::vector<size_t> separators;
  for (size_t at = folded.find('_'); at != std::string::npos; at = folded.find('_', at + 1)) separators.push_back(at);
  if (separators.size() > kSeparatorsMax) {
    for (const auto& [existing, topic] : image.topics()) {
      if (std::ranges::equal(existing, folded, {}, [](char c) { return c == '.' ? '_' : c; })) return existing;
    }
    return {};
  }
  std::string name = folded;
  for (size_t dots = 0; dots < size_t{1} << separators.size(); ++dots) {
    for (size_t i = 0; i < separators.size(); ++i) name[separators[i]] = (dots >> i & 1) != 0 ? '.' : '_';
    if (const TopicImage* const topic = image.find_topic(name)) return topic->name;
  }
  return {};
}

Status check_free(const ClusterImage& image, const std::string& name, const std::set<std::string>& folded_new) {
  TRY(check_topic_name(name));
  if (image.find_topic(name) != nullptr) return Error{Errc::topic_already_exists, "topic " + name};
  if (name == kMetadataTopic || is_internal_topic(name)) {
    return Error{Errc::invalid_topic, name + " is an internal topic, which only brokers can create"};
  }
  const std::string folded = folded_topic_name(name);
  std::string_view other;
  // Only two names that both have '.' or '_' can collide.
  if (folded.find('_') != std::string::npos) {
    other = find_folded(image, folded);
    if (folded_new.contains(folded)) other = "another topic of the request";
  }
  if (other.empty()) return ok();
  return Error{Errc::invalid_topic, "'" + name + "' differs from " + std::string(other) + " only in '.' and '_'"};
}

// Counts registered brokers, and voters that have not registered yet. In a new cluster those register soon, and a topic
// that is created with too few replicas does not get more later.
int32_t expected_brokers(const ClusterImage& image, const DecisionContext& context) {
  const auto registered = std::count_if(image.brokers.begin(), image.brokers.end(),
                                        [](const auto& each) { return !each.second.decommissioned(); });
  return static_cast<int32_t>(std::max(static_cast<size_t>(registered), quorum_of(context).voters.size()));
}

Result<Plan> plan_topic(const ClusterImage& image, NewTopic topic, const DecisionContext& context,
                        const std::set<std::string>& folded_new, uint64_t seed) {
  TRY(check_free(image, topic.name, folded_new));
  if (is_registry_topic(topic.name, context.config)) {
    const auto factor =
        static_cast<int32_t>(effective_broker_int(image, kOffsetsTopicReplicationFactor, context.config));
    TRY_ASSIGN(topic, shape_registry_topic(topic, std::min(factor, expected_brokers(image, context))));
  }
  TRY_ASSIGN(ConfigValues config, plan_config(topic));
  TRY(check_topic_config(config));
  TRY(check_schema_config(topic.name, {}, config, context.config));
  TRY(plan_tiering(image, nullptr, config, context));
  TRY_ASSIGN(std::vector<Replicas> partitions, plan_placement(image, topic, context, seed));
  return Plan{.partitions = std::move(partitions), .config = std::move(config)};
}

void add_topic(std::vector<machine::Record>& records, const ClusterImage& image, const std::string& name,
               const Uuid& id, const Plan& plan, Timestamp now_ms) {
  add_tiering_change(records, image, nullptr, plan.config);
  TopicImage topic{.id = id, .name = name, .partitions = {}, .config = plan.config};
  for (const Replicas& replicas : plan.partitions) topic.partitions.push_back(new_partition(image, replicas, now_ms));
  add_whole_topic(records, topic);
}

uint64_t seed_of(const Uuid& id) { return std::hash<Uuid>{}(id); }

// If a request can come again, its id is the first half of the ids of its topics. Any controller recognizes the
// repetition by it. The second half is always new: a topic that was deleted in between must not return with its old id.
constexpr size_t kRequestBytes = sizeof(Uuid::bytes) / 2;

Uuid new_topic_id(const CreateTopics& command, const DecisionContext& context) {
  Uuid id = context.new_uuid();
  if (!command.repeat_id.is_zero()) std::copy_n(command.repeat_id.bytes.begin(), kRequestBytes, id.bytes.begin());
  return id;
}

const TopicImage* made_before(const ClusterImage& image, const CreateTopics& command, const std::string& name) {
  const TopicImage* topic = command.repeat_id.is_zero() ? nullptr : image.find_topic(name);
  const auto& request = command.repeat_id.bytes;
  const bool is_ours =
      topic != nullptr && std::equal(request.begin(), request.begin() + kRequestBytes, topic->id.bytes.begin());
  return is_ours ? topic : nullptr;
}

CreatedTopic as_created(const TopicImage& topic) {
  return {.name = topic.name,
          .id = topic.id,
          .partitions = static_cast<int32_t>(topic.partitions.size()),
          .replication_factor = static_cast<int32_t>(topic.partitions.front().replicas.size()),
          .config = topic.config};
}

}  // namespace

void add(std::vector<machine::Record>& records, const MetadataRecord& record) {
  records.push_back(machine::Record{.key = std::nullopt, .value = encode(record)});
}

Status check_new_topic_name(const ClusterImage& image, const std::string& name) { return check_free(image, name, {}); }

void add_whole_topic(std::vector<machine::Record>& records, const TopicImage& topic) {
  add(records, TopicRecord{topic.id, topic.name});
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    add(records, PartitionRecord{topic.id, PartitionIndex{static_cast<int32_t>(i)}, topic.partitions[i]});
  }
  for (const auto& [key, value] : topic.config) {
    add(records, ConfigRecord{static_cast<int8_t>(ConfigResourceType::topic), topic.name, key, value});
  }
}

Status check_assignment(const ClusterImage& image, PartitionIndex partition, const std::vector<BrokerId>& replicas,
                        size_t replication_factor) {
  const auto wrong = [&](const std::string& what) {
    return Error{Errc::invalid_replica_assignment, "partition " + std::to_string(partition.value()) + ": " + what};
  };
  if (replicas.empty()) return wrong("the list of replicas is empty");
  if (replication_factor != 0 && replicas.size() != replication_factor) {
    return wrong(std::to_string(replicas.size()) + " replicas, but other partitions have " +
                 std::to_string(replication_factor));
  }
  bool any_live = false;
  std::set<BrokerId> seen;
  for (const BrokerId id : replicas) {
    const BrokerImage* broker = image.find_broker(id);
    if (broker == nullptr) return wrong("broker " + std::to_string(id.value()) + " is not registered");
    if (!seen.insert(id).second) return wrong("broker " + std::to_string(id.value()) + " twice");
    any_live = any_live || !broker->fenced;
  }
  return any_live ? ok() : wrong("none of its brokers is alive");
}

Decision<CreateTopicsReply> decide(const ClusterImage& image, const CreateTopics& command,
                                   const DecisionContext& context) {
  Decision<CreateTopicsReply> decision;
  std::map<std::string_view, int> mentions;
  for (const NewTopic& topic : command.topics) ++mentions[topic.name];

  std::set<std::string> folded_new;
  std::set<std::string_view> duplicates_answered;
  size_t partitions_made = 0;
  PartitionLimits limits(image, context);
  for (const NewTopic& topic : command.topics) {
    if (mentions[topic.name] > 1) {
      if (duplicates_answered.insert(topic.name).second) {
        decision.reply.topics.emplace_back(
            topic.name,
            Error{Errc::invalid_argument, "topic " + topic.name + " appears more than once in the request"});
      }
      continue;
    }
    if (const TopicImage* made = made_before(image, command, topic.name)) {
      decision.reply.topics.emplace_back(topic.name, as_created(*made));
      continue;
    }
    const Uuid id = new_topic_id(command, context);
    Result<Plan> plan = plan_topic(image, topic, context, folded_new, seed_of(id));
    if (plan && partitions_made + plan->partitions.size() > static_cast<size_t>(kPartitionsPerCommandMax)) {
      plan = Error{Errc::policy_violation,
                   "one request can create at most " + std::to_string(kPartitionsPerCommandMax) + " partitions"};
    }
    if (plan && !is_registry_topic(topic.name, context.config)) {
      if (Status fits = limits.admit(plan->partitions); !fits) plan = std::move(fits).error();
    }
    if (!plan) {
      decision.reply.topics.emplace_back(topic.name, std::move(plan).error());
      continue;
    }
    partitions_made += plan->partitions.size();
    folded_new.insert(folded_topic_name(topic.name));
    if (!command.validate_only) add_topic(decision.records, image, topic.name, id, *plan, context.now.wall_ms);
    decision.reply.topics.emplace_back(
        topic.name, CreatedTopic{.name = topic.name,
                                 .id = command.validate_only ? Uuid{} : id,
                                 .partitions = static_cast<int32_t>(plan->partitions.size()),
                                 .replication_factor = static_cast<int32_t>(plan->partitions.front().size()),
                                 .config = std::move(plan->config)});
  }
  return decision;
}

namespace {

// A topic for records of the brokers. Only the newest record for each key counts, so the topic is compacted.
struct InternalTopic {
  std::string_view name;
  const ConfigKey& partitions;
  const ConfigKey& replication_factor;
  const ConfigKey& segment_bytes;
};

int32_t configured(const ClusterImage& image, const DecisionContext& context, const ConfigKey& key) {
  return static_cast<int32_t>(effective_broker_int(image, key, context.config));
}

// `config`: further topic configurations, given the replication factor.
Decision<Result<int32_t>> decide_internal_topic(const ClusterImage& image, const DecisionContext& context,
                                                const InternalTopic& topic,
                                                const std::function<ConfigValues(int32_t)>& config = {}) {
  if (const TopicImage* made = image.find_topic(topic.name)) {
    return {.records = {}, .reply = static_cast<int32_t>(made->partitions.size()), .also = {}};
  }
  if (awaits_restore(image))
    return {.records = {}, .reply = Error{Errc::overloaded, "the cluster is being restored"}, .also = {}};
  const int32_t count = configured(image, context, topic.partitions);
  const int32_t factor =
      std::min(configured(image, context, topic.replication_factor), expected_brokers(image, context));
  const Uuid id = context.new_uuid();
  auto placed = place_partitions(image, {}, count, factor, seed_of(id));
  if (!placed) return {.records = {}, .reply = std::move(placed).error(), .also = {}};
  ConfigValues values = config ? config(factor) : ConfigValues{};
  values[std::string(topic_config::kCleanupPolicy)] = "compact";
  values[std::string(topic_config::kCompressionType)] = "producer";
  values[std::string(topic_config::kSegmentBytes)] =
      std::to_string(std::max<int32_t>(configured(image, context, topic.segment_bytes), 1 << 20));
  Decision<Result<int32_t>> decision{.records = {}, .reply = count, .also = {}};
  add_topic(decision.records, image, std::string(topic.name), id,
            Plan{.partitions = std::move(*placed), .config = std::move(values)}, context.now.wall_ms);
  return decision;
}

}  // namespace

Decision<Result<int32_t>> decide_offsets_topic(const ClusterImage& image, const DecisionContext& context) {
  return decide_internal_topic(
      image, context,
      {kOffsetsTopic, kOffsetsTopicPartitions, kOffsetsTopicReplicationFactor, kOffsetsTopicSegmentBytes});
}

Decision<Result<int32_t>> decide_transactions_topic(const ClusterImage& image, const DecisionContext& context) {
  if (!has_transactions(image)) {
    return {.records = {},
            .reply = Error{Errc::invalid_topic, std::string(kTransactionsTopic) + ": transactions need " +
                                                    std::string(kVersionFeature) + " at level " +
                                                    std::to_string(kTransactionsLevel)},
            .also = {}};
  }
  const auto config = [&](int32_t factor) {
    ConfigValues values{{std::string(topic_config::kUncleanElection), "false"}};
    // With fewer replicas than configured, the configured minimum could refuse all transactions after the loss of one
    // broker. The brokers' min.insync.replicas suits the size of the cluster, also after it has grown.
    if (factor >= configured(image, context, kTransactionsTopicReplicationFactor)) {
      values[std::string(topic_config::kMinInsyncReplicas)] =
          std::to_string(std::min(factor, configured(image, context, kTransactionsTopicMinIsr)));
    }
    return values;
  };
  return decide_internal_topic(image, context,
                               {kTransactionsTopic, kTransactionsTopicPartitions, kTransactionsTopicReplicationFactor,
                                kTransactionsTopicSegmentBytes},
                               config);
}

}  // namespace millrace::metadata
