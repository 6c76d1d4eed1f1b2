#include "broker/metadata/controller/controller.h"

#include <random>
#include <thread>

#include <gtest/gtest.h>

#include "broker/metadata/config/min_insync.h"
#include "broker/metadata/controller/cluster_test_support.h"
#include "broker/metadata/controller/memory_log_test_support.h"

namespace millrace::metadata {
namespace {

struct StillClock final : Clock {
  std::chrono::milliseconds passed{0};
  TimePoint now() const override { return TimePoint{passed}; }
  Timestamp wall_ms() const override { return passed.count(); }
};

struct ControllerTest : testing::Test {
  StillClock clock;
  MemoryLog log;
  TestCluster words;  // for its configuration and ids
  ImageStore& images = log.images;
  QuorumView quorum;
  bool is_short_of_space = false;
  std::vector<std::string> events;
  std::unique_ptr<LocalController> controller;

  void start() {
    controller = LocalController::start({.log = &log,
                                         .clock = &clock,
                                         .config = words.context().config,
                                         .new_uuid = [this] { return words.uuid(); },
                                         .quorum = [this] { return quorum; },
                                         .is_short_of_space = [this] { return is_short_of_space; },
                                         .recovered = log.replay(),
                                         .on_failed = [this](const Error&) { events.push_back("failed"); }});
  }
  void bring_up() {
    start();
    controller->initialize("cluster", {}, [](Result<Unit> done) { EXPECT_TRUE(done); });
    controller->register_broker(words.registration(0), [](Result<RegisterBrokerReply> done) { EXPECT_TRUE(done); });
    beat(0);
  }
  void beat(int id) {
    const ImagePointer image = images.load();
    controller->broker_heartbeat(
        {.id = BrokerId{id}, .epoch = image->find_broker(BrokerId{id})->epoch, .metadata_offset = image->applied},
        [](Result<BrokerHeartbeatReply> reply) { EXPECT_FALSE(reply->is_fenced); });
  }
  void create(std::string name) {
    controller->create_topics({{{.name = name}}}, [this, name](Result<CreateTopicsReply> reply) {
      if (!reply) return events.push_back(name + ": " + reply.error().to_string());
      const auto& created = reply->topics.front().second;
      events.push_back(name + (created ? " created" : ": " + created.error().to_string()));
    });
  }
  std::vector<std::string> seen() { return std::exchange(events, {}); }
};
using Events = std::vector<std::string>;

TEST_F(ControllerTest, nothing_is_answered_before_it_is_in_the_log) {
  bring_up();
  log.inline_commit = false;
  create("t");
  create("t");
  EXPECT_EQ(seen(), Events{});
  log.commit_all();
  EXPECT_EQ(seen(), Events({"t created", "t: topic t: topic already exists"}));
}

TEST_F(ControllerTest, while_space_for_metadata_is_short_nothing_is_added_and_what_must_be_written_is) {
  bring_up();
  create("old");
  is_short_of_space = true;
  const size_t records = log.records.size();
  create("new");
  create("old");
  Errc producer_ids{}, offsets_topic{}, partitions{};
  controller->allocate_producer_ids({.broker = BrokerId{0}},
                                    [&](Result<ProducerIdBlock> done) { producer_ids = done.error().code; });
  controller->ensure_offsets_topic([&](Result<int32_t> done) { offsets_topic = done.error().code; });
  controller->create_partitions({.topics = {{.name = "old", .count = 5}}},
                                [&](Result<CreatePartitionsReply> done) { partitions = done.error().code; });
  EXPECT_EQ(std::vector({producer_ids, offsets_topic, partitions}), std::vector(3, Errc::disk_full));
  EXPECT_EQ(log.records.size(), records);
  EXPECT_EQ(seen(),
            Events({"old created",
                    "new: the controller's disk is full: free disk space there, then retry: no space left on device",
                    "old: topic old: topic already exists"}));
  controller->register_broker(words.registration(1), [](Result<RegisterBrokerReply> done) { EXPECT_TRUE(done); });
  controller->delete_topics({{"old"}}, [](Result<DeleteTopicsReply> done) { EXPECT_TRUE(done); });
  EXPECT_GT(log.records.size(), records);
  is_short_of_space = false;
  create("new");
  EXPECT_EQ(seen(), Events{"new created"});
}

TEST_F(ControllerTest, after_a_failed_log_nothing_is_done_and_the_next_controller_goes_on_from_the_replayed_state) {
  bring_up();
  create("kept");
  log.inline_commit = false;
  create("lost");
  create("lost");
  log.broken = true;
  log.commit_all();
  create("refused");
  EXPECT_EQ(seen(), Events({"kept created", "lost: metadata log: no space left on device",
                            "lost: metadata log: no space left on device", "failed",
                            "refused: metadata log: no space left on device"}));
  log.broken = false;
  log.inline_commit = true;
  start();
  create("lost");
  EXPECT_EQ(seen(), Events{}) << "the broker may not know the last deletions of the former controller";
  beat(0);
  EXPECT_EQ(seen(), Events{"lost created"});
  EXPECT_NE(images.load()->find_topic("kept"), nullptr);
}

TEST_F(ControllerTest, a_second_start_finds_everything_and_gives_out_new_producer_ids) {
  bring_up();
  create("t");
  int64_t first = -1;
  controller->allocate_producer_ids({BrokerId{0}},
                                    [&](Result<ProducerIdBlock> block) { first = block->first.value(); });
  const ImagePointer before = images.load();
  seen();
  controller.reset();
  start();
  EXPECT_TRUE(*images.load() == *before);
  controller->allocate_producer_ids(
      {BrokerId{0}}, [&](Result<ProducerIdBlock> block) { EXPECT_EQ(block->first.value(), first + 1000); });
  controller->initialize("other", {}, [this](Result<Unit> done) { events.push_back(TestCluster::words(done)); });
  controller->ensure_offsets_topic([this](Result<int32_t> count) { events.push_back(std::to_string(*count)); });
  EXPECT_EQ(
      seen(),
      Events({"the metadata log belongs to cluster cluster, not other: belongs to another cluster or node", "50"}));
}

TEST_F(ControllerTest, brokers_start_are_heard_fall_silent_and_stop_with_permits_through_the_log) {
  quorum = {{{BrokerId{0}, true}, {BrokerId{1}, true}, {BrokerId{2}, true}}};
  start();
  controller->initialize("cluster", {}, [](Result<Unit> done) { EXPECT_TRUE(done); });
  for (int id = 0; id < 3; ++id) {
    controller->register_broker(words.registration(id), [](Result<RegisterBrokerReply> done) { EXPECT_TRUE(done); });
  }
  for (int id = 0; id < 3; ++id) beat(id);
  EXPECT_EQ(images.load()->alive_brokers(), brokers({0, 1, 2}));
  const size_t written = log.records.size();
  beat(1);
  EXPECT_EQ(log.records.size(), written) << "a heartbeat is not logged";

  const auto ask = [&](int node) {
    controller->may_stop({BrokerId{node}, "operator", std::chrono::seconds{60}}, [&](Result<MayStopReply> reply) {
      events.push_back(reply->refusal() ? reply->refusal()->words : "granted");
    });
  };
  ask(0);
  ask(1);
  EXPECT_EQ(seen(), Events({"granted",
                            "the metadata quorum needs 2 of its 3 members and would have 1 without broker "
                            "1"}));
  controller->release_permit({BrokerId{0}, "operator"}, [](Result<Unit> done) { EXPECT_TRUE(done); });

  std::vector<BrokerId> fenced;
  for (int tick = 0; tick < 25; ++tick) {
    clock.passed += kTickInterval;
    beat(1);
    controller->tick(
        [&](Result<TickReply> reply) { fenced.insert(fenced.end(), reply->fenced.begin(), reply->fenced.end()); });
  }
  EXPECT_EQ(fenced, brokers({0, 2}));
  EXPECT_EQ(images.load()->alive_brokers(), brokers({1}));
  EXPECT_TRUE(log.replay().current().brokers == images.load()->brokers);
}

// Brokers get a new configuration file one after another, and the others still use the old one.
TEST_F(ControllerTest, min_insync_replicas_of_the_controllers_file_counts_for_all_brokers) {
  const auto begin = [this](ConfigValues file) {
    words.static_config = std::move(file);
    controller.reset();
    start();
    controller->initialize("cluster", {}, [](Result<Unit> done) { EXPECT_TRUE(done); });
  };
  const auto needed = [&](ConfigValues file) {
    BrokerConfigView other = words.context().config;
    other.static_values = &file;
    return effective_min_insync(*images.load(), *images.load()->find_topic("t"), other);
  };
  bring_up();
  create("t");
  const int32_t epoch = images.load()->find_partition("t", PartitionIndex{0})->partition_epoch;
  begin({{"min.insync.replicas", "2"}});
  EXPECT_EQ(needed({}), 2);
  EXPECT_EQ(needed({{"min.insync.replicas", "1"}}), 2);
  EXPECT_EQ(images.load()->find_partition("t", PartitionIndex{0})->partition_epoch, epoch + 1)
      << "a leader that does not know of it yet changes no in-sync set";

  const size_t records = log.records.size();
  begin({{"min.insync.replicas", "2"}});
  EXPECT_EQ(log.records.size(), records) << "nothing is new";
  const auto alter = [&](ConfigChange change, bool replace) {
    std::optional<Errc> code;
    controller->alter_configs(
        {.resources = {{.resource = {4, ""}, .changes = {std::move(change)}}}, .replace = replace},
        [&](Result<AlterConfigsReply> reply) {
          if (!reply->resources[0].second) code = reply->resources[0].second.error().code;
        });
    return code;
  };
  EXPECT_EQ(alter({.name = "log.retention.ms", .operation = 0, .value = "5"}, true), std::nullopt);
  EXPECT_EQ(alter({.name = std::string(kMinInsyncOfController), .operation = 1, .value = {}}, false),
            Errc::invalid_config);
  EXPECT_EQ(needed({}), 2) << "nobody takes it away";
  EXPECT_EQ(alter({.name = "min.insync.replicas", .operation = 0, .value = "3"}, false), std::nullopt);
  EXPECT_EQ(needed({}), 3);
  EXPECT_EQ(alter({.name = "min.insync.replicas", .operation = 1, .value = {}}, false), std::nullopt);

  begin({});
  EXPECT_EQ(needed({{"min.insync.replicas", "2"}}), 1);
}

TEST_F(ControllerTest, a_stopped_controller_refuses) {
  bring_up();
  controller->stop();
  create("t");
  EXPECT_EQ(seen().size(), 1u);
  EXPECT_EQ(log.replay().current().find_topic("t"), nullptr);
}

TEST_F(ControllerTest, readers_on_other_threads_always_hold_a_whole_image) {
  bring_up();
  std::atomic<bool> over{false};
  std::vector<std::thread> readers;
  for (int i = 0; i < 2; ++i) {
    readers.emplace_back([&] {
      while (!over) {
        const ImagePointer image = images.load();
        for (const auto& [name, topic] : image->topics()) ASSERT_EQ(topic->partitions.size(), 1u) << name;
      }
    });
  }
  for (int i = 0; i < 200; ++i) create("t" + std::to_string(i));
  over = true;
  for (std::thread& reader : readers) reader.join();
  EXPECT_EQ(images.load()->topics().size(), 200u);
}

TEST_F(ControllerTest, changes_of_topics_wait_until_a_hold_has_ended) {
  constexpr std::chrono::milliseconds kHold{100};
  bring_up();
  create("old");
  EXPECT_EQ(seen(), Events{"old created"});
  controller->hold_topics(kHold);
  create("a");
  controller->create_partitions({.topics = {{.name = "old", .count = 5}}},
                                [this](const auto&) { events.emplace_back("grown"); });
  controller->delete_topics({{std::string("old")}}, [this](const auto&) { events.emplace_back("deleted"); });
  beat(0);
  EXPECT_EQ(seen(), Events{});
  controller->hold_topics(Duration::zero());
  EXPECT_EQ(seen(), Events({"a created", "grown", "deleted"}));

  controller->hold_topics(kHold);
  create("b");
  clock.passed += kHold;
  beat(0);
  EXPECT_EQ(seen(), Events{"b created"}) << "it ends by itself";

  controller->hold_topics(kHold);
  create("c");
  controller->stop();
  EXPECT_EQ(seen().size(), 1u) << "a controller that stops answers those that wait";
}

TEST_F(ControllerTest, a_topic_is_created_again_when_no_broker_can_take_it_for_the_deleted_one) {
  bring_up();
  create("t");
  const auto remove = [this] { controller->delete_topics({{std::string("t")}}, [](const auto&) {}); };
  remove();
  create("t");
  create("other");
  EXPECT_EQ(seen(), Events({"t created", "other created"}));
  beat(0);
  EXPECT_EQ(seen(), Events({"t created"})) << "the broker has applied the deletion";

  remove();
  controller->stop();
  start();
  create("t");
  controller->tick([](const auto&) {});
  EXPECT_EQ(seen(), Events{}) << "the next controller waits, too";
  clock.passed += std::chrono::seconds(2);
  controller->tick([](const auto&) {});
  EXPECT_EQ(seen(), Events({"t created"})) << "after a session, the broker no longer trusts its image";

  remove();
  create("t");
  controller->stop();
  EXPECT_EQ(seen().size(), 1u) << "a controller that stops answers those that wait";
}

}  // namespace
}  // namespace millrace::metadata
