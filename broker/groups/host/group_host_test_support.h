#pragma once

#include <gtest/gtest.h>

#include "broker/groups/host/group_host.h"
#include "broker/io/sim/sim_event_loop.h"
#include "broker/io/sim/sim_random.h"
#include "broker/machine/runner_core.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/protocol/record_batch.h"
#include "broker/replication/replication_test_support.h"
#include "broker/storage/storage_metrics.h"

namespace millrace::coordinator {

using replication::testing::led_by;
using replication::testing::Machine;
using namespace std::chrono_literals;

inline constexpr BrokerId kSelf{1};
inline constexpr BrokerId kOther{2};
inline constexpr PartitionIndex kPartition{0};

// A broker's partition of group records with its host, and an image that the test changes. Flushes run on request.
struct GroupHostTest : testing::Test, replication::PartitionListener {
  Machine machine;
  io::sim::SimRandom random{11};
  io::sim::SimScheduler scheduler{machine.clock, 11};
  ConfigValues static_values;
  storage::StorageMetrics storage_metrics;
  CoordinatorMetrics metrics;
  GroupConfig config;
  metadata::ImageBuilder builder;
  int64_t next_record = 0;
  Uuid topic = random.uuid();
  Uuid data_topic;
  int32_t epoch = 0;

  std::unique_ptr<io::sim::SimEventLoop> loop;
  std::unique_ptr<storage::LogDir> dir;
  std::unique_ptr<replication::PartitionManager> partitions;
  std::unique_ptr<GroupHost> host;

  void SetUp() override {
    record(metadata::TopicRecord{.id = topic, .name = std::string(metadata::kOffsetsTopic)});
    record(metadata::PartitionRecord{.topic = topic, .index = kPartition, .state = led_by(kSelf)});
    make_data_topic();
    start();
  }
  void TearDown() override { kill(); }

  void start() {
    loop = scheduler.make_loop();
    auto opened_dir = storage::LogDir::open(machine.fs, random, {.path = "/data", .cluster_id = "c", .node = kSelf});
    ENSURE(opened_dir.has_value());
    dir = std::move(*opened_dir);
    auto opened =
        replication::PartitionManager::open({.fs = &machine.fs,
                                             .clock = &machine.clock,
                                             .background = loop.get(),
                                             .random = &random,
                                             .dir = dir.get(),
                                             .flusher = &machine.flusher,
                                             .files = &machine.files,
                                             .metrics = &storage_metrics,
                                             .config = {.keys = {}, .static_values = &static_values, .self = kSelf},
                                             .listener = this,
                                             .threads = 1},
                                            builder.image());
    ENSURE(opened.has_value());
    partitions = std::move(*opened);
    host = std::make_unique<GroupHost>(GroupHostOptions{.clock = &machine.clock,
                                                        .partitions = partitions.get(),
                                                        .loop = loop.get(),
                                                        .config = config,
                                                        .metrics = &metrics,
                                                        .new_uuid = [this] { return random.uuid(); },
                                                        .self = kSelf});
    host->apply(builder.image());
  }
  void kill() {
    if (host) host->stop();
    loop.reset();
    host.reset();
    partitions.reset();
    dir.reset();
  }
  void restart() {
    kill();
    machine.fs.restart();
    start();
  }
  void on_progress(const replication::Partition& partition) override {
    if (host) host->progress(partition);
  }

  void record(const metadata::MetadataRecord& change) { builder.apply(Offset{next_record++}, change); }
  void publish() {
    partitions->apply(builder.image());
    host->apply(builder.image());
  }
  // Creates topic "t", for which the group commits offsets.
  void make_data_topic() {
    data_topic = random.uuid();
    record(metadata::TopicRecord{.id = data_topic, .name = "t"});
    record(metadata::PartitionRecord{.topic = data_topic, .index = PartitionIndex{0}, .state = led_by(kOther)});
  }
  void give_leadership_to(BrokerId broker) {
    metadata::PartitionImage state = led_by(broker, LeaderEpoch{++epoch});
    state.replicas = {kSelf, kOther};
    record(metadata::PartitionChangeRecord{.topic = topic, .index = kPartition, .state = state});
    publish();
  }
  void configure(const std::string& name, const std::string& value) {
    record(metadata::ConfigRecord{
        .resource_type = 2, .resource = std::string(metadata::kOffsetsTopic), .name = name, .value = value});
    publish();
  }
  std::shared_ptr<replication::Partition> partition() { return partitions->find(metadata::kOffsetsTopic, kPartition); }
  void load() { scheduler.run_for(0s); }
  void pass(Duration time) { scheduler.run_for(time); }
  void flush() { machine.flusher.run_due(); }

  // Appends a batch as compaction leaves it: it covers `offsets` offsets and has the record `kept`, or none.
  void append_cleaned_batch(int32_t offsets, const std::optional<machine::Record>& kept) {
    auto log = storage::Log::open(machine.fs, {.directory = "/data/__consumer_offsets-0",
                                               .topic = std::string(metadata::kOffsetsTopic),
                                               .partition = kPartition,
                                               .topic_id = topic,
                                               .config = {},
                                               .clock = &machine.clock});
    ENSURE(log.has_value());
    protocol::RecordBatchBuilder builder_of_batch;
    builder_of_batch.add(0, as_bytes("k"), as_bytes("v"));
    if (kept) {
      (void)builder_of_batch.build();
      builder_of_batch.add(0, kept->key->view(), kept->value->view());
    }
    Bytes batch = builder_of_batch.build();
    if (!kept) batch = batch.slice(0, protocol::kBatchHeaderBytes);
    std::vector<std::byte> bytes(batch.data(), batch.data() + batch.size());
    store_big_endian(bytes.data() + protocol::kBaseOffsetAt, (*log)->log_end().value());
    store_big_endian<int32_t>(bytes.data() + protocol::kLengthAt,
                              static_cast<int32_t>(bytes.size() - protocol::kLengthExcludes));
    store_big_endian<int32_t>(bytes.data() + protocol::kLeaderEpochAt, 0);
    store_big_endian<int32_t>(bytes.data() + protocol::kLastOffsetDeltaAt, offsets - 1);
    store_big_endian<int32_t>(bytes.data() + protocol::kRecordCountAt, kept ? 1 : 0);
    store_big_endian(bytes.data() + protocol::kCrcAt, crc32c(BytesView(bytes).subspan(protocol::kAttributesAt)));
    ENSURE((*log)->append_as_follower(Bytes::adopt(std::move(bytes))).has_value());
  }

  using Answer = std::shared_ptr<std::optional<GroupErrc>>;
  Answer begin_commit(int64_t offset, const std::string& metadata = {}) {
    auto answer = std::make_shared<std::optional<GroupErrc>>();
    CommitCommand command;
    command.group = "g";
    command.items.push_back({"t", PartitionIndex{0}, Offset{offset}, kNoLeaderEpoch, metadata, data_topic});
    host->coordinator().commit_offsets(std::move(command), [answer](CommitReply reply) {
      EXPECT_FALSE(answer->has_value()) << "answered twice";
      *answer = reply.items.at(0);
    });
    return answer;
  }
  GroupErrc commit(int64_t offset) {
    const Answer answer = begin_commit(offset);
    EXPECT_TRUE(answer->has_value()) << "no answer";
    return answer->value_or(GroupErrc::unknown_server_error);
  }
  // Returns the committed offset, -1 if there is none, or a negative error: -14 is COORDINATOR_LOAD_IN_PROGRESS.
  int64_t committed() { return begin_fetch()->value_or(kWaits); }
  std::shared_ptr<std::optional<int64_t>> begin_fetch() {
    auto found = std::make_shared<std::optional<int64_t>>();
    host->coordinator().fetch_offsets({"g", {{{"t", {PartitionIndex{0}}}}}}, [found](FetchOffsetsReply reply) {
      EXPECT_FALSE(found->has_value()) << "answered twice";
      *found = reply.error == GroupErrc::none ? reply.topics.at(0).second.at(0).second.offset.value()
                                              : -int64_t{static_cast<int16_t>(reply.error)};
    });
    return found;
  }
  static constexpr int64_t kWaits = -99;  // no answer yet
};

inline constexpr int64_t kLoading = -14;
inline constexpr int64_t kNotCoordinator = -16;

}  // namespace millrace::coordinator
