#pragma once

#include <string>
#include <utility>
#include <vector>

#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/placement/placement.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/metadata/state/controller_state.h"
#include "broker/metadata/state/decisions.h"
#include "broker/metadata/state/partition_rules.h"

namespace millrace::metadata {

// A cluster for this folder's tests: decides commands and applies their records without a log.
class TestCluster {
 public:
  ConfigValues static_config;
  std::vector<ConfigKey> keys = [] {
    std::vector<ConfigKey> all(metadata_config().begin(), metadata_config().end());
    all.insert(all.end(), kTieringConfig.begin(), kTieringConfig.end());
    return all;
  }();
  ControllerState state;
  ImageBuilder& builder = state.builder;  // changes through it bypass the other parts of `state`
  machine::Now now{.monotonic = TimePoint{std::chrono::hours{1}}, .wall_ms = 1'000'000};
  QuorumView quorum;

  TestCluster() = default;
  TestCluster(const TestCluster&) = delete;
  TestCluster& operator=(const TestCluster&) = delete;
  explicit TestCluster(int brokers, bool racks = false) {
    for (int i = 0; i < brokers; ++i) add_broker(i, racks ? std::string(1, static_cast<char>('a' + i % 3)) : "");
  }

  const ClusterImage& image() const { return state.image(); }
  DecisionContext context() {
    return {.config = {.keys = keys, .static_values = &static_config, .self = BrokerId{0}},
            .new_uuid = [this] { return uuid(); },
            .now = now,
            .quorum = [this] { return quorum; },
            .index = &state.index};
  }
  Uuid uuid() {
    ++uuids_;
    return Uuid::from_random(uuids_, uuids_ * 0x9E3779B97F4A7C15u);
  }

  // Applies the records of a decision and returns its reply.
  template <class Reply>
  Reply run(Decision<Reply> decision) {
    records_made = decision.records.size();
    for (const machine::Record& record : decision.records) {
      history.push_back(*record.value);
      state.apply(image().applied.next(), record);
    }
    if (decision.also) decision.also(state);
    return std::move(decision.reply);
  }
  void pass(std::chrono::milliseconds time) {
    now.monotonic += time;
    now.wall_ms += time.count();
  }
  template <class Command>
  auto operator()(const Command& command) {
    if constexpr (requires { decide(state, command, context()); }) {
      return run(decide(state, command, context()));
    } else if constexpr (requires { decide(image(), command, context()); }) {
      return run(decide(image(), command, context()));
    } else {
      return run(decide(image(), command));
    }
  }

  RegisterBroker registration(int id, std::string rack = "") {
    return {.id = BrokerId{id},
            .incarnation = uuid(),
            .directory_id = Uuid::from_random(1000, static_cast<uint64_t>(id)),
            .listeners = {{"PLAINTEXT", "host" + std::to_string(id), 9092}},
            .rack = std::move(rack)};
  }
  void add_broker(int id, std::string rack = "") {
    ENSURE((*this)(registration(id, std::move(rack))).has_value());
    beat(id);
  }
  // Registers a new process of the broker; it serves after the next beat().
  void start(int id, bool clean = true) {
    RegisterBroker again = registration(id);
    again.clean_start = clean;
    ENSURE((*this)(again).has_value());
  }
  BrokerHeartbeatReply beat(int id, bool want_shutdown = false, bool may_wait = false) {
    const auto reply = (*this)(BrokerHeartbeat{.id = BrokerId{id},
                                               .epoch = epoch(id),
                                               .metadata_offset = image().applied,
                                               .want_fence = false,
                                               .want_shutdown = want_shutdown,
                                               .may_wait = may_wait});
    ENSURE(reply.has_value());
    return *reply;
  }
  // Sends a heartbeat that reports the same log end for every partition that seeks the longest log.
  void tell_log_ends(int id, LeaderEpoch last_epoch = LeaderEpoch{0}, Offset end = Offset{0}) {
    BrokerHeartbeat beat{
        .id = BrokerId{id}, .epoch = epoch(id), .metadata_offset = image().applied, .tells_log_ends = true};
    for (const auto& [topic, index] : state.index.seeking()) {
      const PartitionImage& seeking = image().find_topic(topic)->partitions[static_cast<size_t>(index.value())];
      if (!holds(seeking.replicas, BrokerId{id})) continue;
      beat.log_ends.push_back({topic, index, seeking.leader_epoch, last_epoch, end});
    }
    ENSURE((*this)(beat).has_value());
  }
  void set_level(int16_t level) {
    state.apply(image().applied.next(), FeatureRecord{std::string(kVersionFeature), level});
  }
  // The image that a snapshot restores.
  ImagePointer restored() const {
    ImageBuilder fresh;
    for (const MetadataRecord& record : snapshot_of(image())) {
      ENSURE(fresh.apply_encoded(image().applied, encode(record).view()).has_value());
    }
    return fresh.image();
  }
  int64_t epoch(int id) const { return image().find_broker(BrokerId{id})->epoch; }
  // Creates a topic with these replicas, including placements that no command would create.
  void place(const std::string& topic, std::vector<std::vector<int>> replicas) {
    const Uuid id = uuid();
    std::vector<machine::Record> records;
    add(records, TopicRecord{id, topic});
    for (size_t i = 0; i < replicas.size(); ++i) {
      Replicas ids;
      for (const int each : replicas[i]) ids.emplace_back(each);
      add(records, PartitionRecord{id, PartitionIndex{static_cast<int32_t>(i)},
                                   new_partition(image(), std::move(ids), now.wall_ms)});
    }
    (void)run(Decision<Unit>{.records = std::move(records), .reply = {}, .also = {}});
  }
  const PartitionImage& partition(const std::string& topic, int index = 0) const {
    return *image().find_partition(topic, PartitionIndex{index});
  }
  // The request of a leader that knows the current state.
  AlterPartition isr_change(const std::string& topic, std::vector<int> isr, int index = 0) {
    const PartitionImage& now_is = partition(topic, index);
    AlterPartition command{.leader = now_is.leader, .epoch = epoch(now_is.leader.value()), .partitions = {}};
    auto& item = command.partitions.emplace_back();
    item = {.topic = image().find_topic(topic)->id,
            .partition = PartitionIndex{index},
            .leader_epoch = now_is.leader_epoch,
            .partition_epoch = now_is.partition_epoch,
            .isr = {}};
    for (const int id : isr) item.isr.push_back({BrokerId{id}, epoch(id)});
    return command;
  }
  Status set_isr(const std::string& topic, std::vector<int> isr, int index = 0) {
    auto reply = (*this)(isr_change(topic, std::move(isr), index));
    ENSURE(reply.has_value());
    return reply->partitions.front().outcome;
  }
  void fence(int id, bool fenced = true) {
    const auto reply = (*this)(BrokerHeartbeat{
        .id = BrokerId{id}, .epoch = epoch(id), .metadata_offset = image().applied, .want_fence = fenced});
    ENSURE(reply && reply->is_fenced == fenced);
  }
  Result<CreatedTopic> create(NewTopic topic, bool validate_only = false) {
    return std::move((*this)(CreateTopics{{std::move(topic)}, validate_only}).topics.front().second);
  }
  // The error's text, or "ok".
  template <class Value>
  static std::string words(const Result<Value>& result) {
    return result ? "ok" : result.error().to_string();
  }
  template <class Value>
  static Errc code(const Result<Value>& result) {
    ENSURE(!result.has_value());
    return result.error().code;
  }

  size_t records_made = 0;     // by the last command
  std::vector<Bytes> history;  // all records

 private:
  uint64_t uuids_ = 0;
};

inline std::vector<BrokerId> brokers(std::vector<int> ids) {
  std::vector<BrokerId> result;
  for (const int id : ids) result.emplace_back(id);
  return result;
}

}  // namespace millrace::metadata
