// Tests of single replication rules on three brokers. One of them leads.

#include "broker/protocol/record_batch.h"
#include "broker/replication/links/replication_cluster_test_support.h"

namespace millrace::replication {
namespace {

using namespace testing;

TEST_F(ReplicationClusterTest, acks_of_all_wait_for_every_member_of_the_in_sync_set_and_acks_of_one_do_not) {
  create();
  const Appended all = append(a_, {"a"});
  EXPECT_FALSE(all.acknowledged);
  EXPECT_TRUE(append(a_, {"b"}, Acks::leader).acknowledged);
  EXPECT_EQ(read(a_), Values{});
  ASSERT_TRUE(run_until([&] { return *a_.find("t")->is_acknowledged(all); }));
  EXPECT_GE(at(b_).log_end, Offset{1});
  EXPECT_GE(at(c_).log_end, Offset{1});
}

TEST_F(ReplicationClusterTest, followers_serve_what_they_know_to_be_committed) {
  create();
  append(a_, {"a", "b"});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  EXPECT_EQ(read(b_), Values({"a", "b"}));
  EXPECT_EQ(fetch(b_, 0, ReadFrom::leader).error().code, Errc::not_leader);
  EXPECT_EQ(fetch(b_, 3).error().code, Errc::offset_out_of_range);
  network_.block(kA, kB);
  append(a_, {"c"});
  run(milliseconds(100));
  EXPECT_EQ(read(b_, 2), Values{});
}

TEST_F(ReplicationClusterTest, a_follower_that_is_cut_off_from_its_leader_sends_consumers_there) {
  create();
  append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  run(seconds(60));
  EXPECT_EQ(read(b_), Values({"a"})) << "an idle leader still serves it";
  network_.block(kA, kB);
  run(seconds(10));
  EXPECT_EQ(read(b_), Values({"a"})) << "another leader may be elected";
  run(seconds(10));
  EXPECT_EQ(fetch(b_, 0).error().code, Errc::not_leader);
  network_.unblock(kA, kB);
  EXPECT_TRUE(run_until([&] { return fetch(b_, 0).has_value(); }));
}

TEST_F(ReplicationClusterTest, a_key_that_was_deleted_stays_deleted_on_a_broker_that_was_away_for_long) {
  create();
  for (const auto& [name, value] : {std::pair("cleanup.policy", "compact"),
                                    {"segment.ms", "1000"},
                                    {"delete.retention.ms", "1000"},
                                    {"min.cleanable.dirty.ratio", "0.001"}}) {
    configure(name, value);
  }
  const auto put = [this](const std::string& key, std::optional<std::string> value) {
    const Bytes batch =
        protocol::RecordBatchBuilder()
            .add(clock_.wall_ms(), as_bytes(key), value ? std::optional(as_bytes(*value)) : std::nullopt)
            .build();
    ASSERT_TRUE(a_.find("t")->append(batch, Acks::leader));
  };
  const auto newest = [this](SimBroker& broker) {
    std::optional<std::string> found = "none";
    for (int64_t offset = at(broker).log_start.value(); offset < at(broker).high_watermark.value();) {
      const auto records = *protocol::read_batches(bytes_of(fetch(broker, offset)->read));
      if (records.empty()) break;
      for (const protocol::Record& record : records) {
        if (record.key->text() != "deleted") continue;
        found = record.value ? std::optional(std::string(record.value->text())) : std::nullopt;
      }
      offset = records.back().offset.value() + 1;
    }
    return found;
  };
  put("deleted", "1");
  ASSERT_TRUE(run_until([&] { return is_level(b_) && is_level(c_); }));
  c_.crash();
  put("deleted", std::nullopt);
  const auto churn = [&] {
    for (int i = 0; i < 60; ++i) {
      put("other", std::to_string(i));
      run(seconds(2));
    }
  };
  churn();
  c_.start();
  churn();
  EXPECT_NE(newest(c_), "1") << "its leader must not have dropped the tombstone before";
  EXPECT_EQ(newest(a_), "none") << "now all replicas have had it";
}

TEST_F(ReplicationClusterTest, partitions_in_which_nothing_happens_cost_nothing) {
  for (int i = 0; i < 100; ++i) create({kA, kB, kC}, "idle" + std::to_string(i));
  run(seconds(5));
  const uint64_t before = network_.messages();
  run(seconds(60));
  // Two streams lead to broker a. Both ends of each stream send a ping twice a second.
  EXPECT_LT(network_.messages() - before, 2u * 2 * 2 * 2 * 60 + 10);
  EXPECT_TRUE(controller_.proposals.empty());
}

TEST_F(ReplicationClusterTest, a_member_behind_a_broken_stream_leaves_after_the_lag_time_and_comes_back) {
  create();
  network_.block(kA, kC);
  const Appended waits = append(a_, {"a"});
  run(seconds(2));
  EXPECT_EQ(state().isr.size(), 3u);
  EXPECT_FALSE(*a_.find("t")->is_acknowledged(waits));
  ASSERT_TRUE(run_until([&] { return state().isr.size() == 2; }));
  ASSERT_TRUE(run_until([&] { return *a_.find("t")->is_acknowledged(waits); }));
  network_.unblock(kA, kC);
  ASSERT_TRUE(run_until([&] { return state().isr.size() == 3; }));
}

TEST_F(ReplicationClusterTest,
       an_append_that_waits_while_the_in_sync_set_becomes_too_small_is_told_and_the_next_is_refused) {
  create();
  configure("min.insync.replicas", "3");
  run(milliseconds(100));
  network_.block(kA, kC);
  const Appended waits = append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return a_.find("t")->summary().is_under_replicated; }));
  EXPECT_EQ(a_.find("t")->is_acknowledged(waits).error().code, Errc::not_enough_replicas_after_append);
  EXPECT_EQ(a_.find("t")->append(testing::make_batch({"b"}), Acks::all).error().code, Errc::not_enough_replicas);
  EXPECT_EQ(at(a_).high_watermark, Offset{0});
}

TEST_F(ReplicationClusterTest, a_deposed_leader_drops_what_was_not_committed_and_takes_what_was_committed_since) {
  create();
  append(a_, {"common"});
  ASSERT_TRUE(run_until([&] { return is_level(b_) && is_level(c_); }));
  controller_.set_reachable(kA, false);
  network_.block(kA, kB);
  network_.block(kA, kC);
  append(a_, {"lost1", "lost2"}, Acks::leader);
  controller_.fence(kA);
  run(milliseconds(200));
  ASSERT_EQ(state().leader, kB);
  append(b_, {"kept"});
  run(seconds(1));
  network_.unblock(kA, kB);
  network_.unblock(kA, kC);
  controller_.set_reachable(kA, true);
  controller_.unfence(kA);
  ASSERT_TRUE(run_until([&] { return state().isr.size() == 3 && at(a_).high_watermark == Offset{2}; }));
  EXPECT_EQ(read(a_), Values({"common", "kept"}));
  EXPECT_GE(a_.metrics().truncations.value(), 1u);
}

TEST_F(ReplicationClusterTest, many_truncations_on_a_slow_disk_take_turns_with_other_work) {
  constexpr int kLogs = 20;
  controller_.create("t", std::vector<std::vector<BrokerId>>(kLogs, {kA, kB, kC}));
  run(milliseconds(200));
  const auto append_to_all = [this] {
    for (int i = 0; i < kLogs; ++i) ASSERT_TRUE(a_.find("t", i)->append(make_batch({"x"}), Acks::leader));
    run(milliseconds(200));
  };
  append_to_all();
  network_.block(kA, kB);
  append_to_all();
  a_.crash();
  c_.fs().slow_down(clock_, {}, milliseconds(10));
  controller_.fence(kA);
  uint64_t truncated = 0, at_once = 0;
  ASSERT_TRUE(run_until([&] {
    const uint64_t before = std::exchange(truncated, c_.metrics().truncations.value());
    at_once = std::max(at_once, truncated - before);
    return truncated == kLogs;
  }));
  EXPECT_LE(at_once, 2U);
  for (int i = 0; i < kLogs; ++i) ASSERT_TRUE(b_.find("t", i)->append(make_batch({"y", "z"}), Acks::leader));
  for (int i = 0; i < kLogs; ++i) {
    EXPECT_TRUE(run_until([&] { return c_.find("t", i)->offsets_of_log()->high_watermark == Offset{3}; }));
  }
}

TEST_F(ReplicationClusterTest, committed_records_that_a_leader_lacks_are_kept_and_said_to_be_missing) {
  create({kA, kB});
  append(a_, {"a"});
  append(a_, {"b"});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  controller_.fence(kB);  // only a is in sync
  b_.crash();
  a_.lose_power();  // nothing was flushed
  a_.start();
  run(milliseconds(200));
  ASSERT_LT(at(a_).log_end, Offset{2});
  b_.start();
  run(seconds(3));
  // B knows the high watermark only if it was written to disk. Then B drops nothing.
  if (b_.metrics().refused_truncations.value() != 0) {
    EXPECT_EQ(at(b_).log_end, Offset{2});
  }
  EXPECT_GE(at(b_).log_end, at(b_).high_watermark);
}

TEST_F(ReplicationClusterTest, the_high_watermark_is_known_after_a_restart) {
  create({kA, kB});
  append(a_, {"a", "b"});
  run(seconds(6));  // the checkpoint is written every five seconds
  ASSERT_TRUE(is_level(b_));
  controller_.set_reachable(kB, false);
  b_.crash();
  a_.crash();
  b_.start();
  EXPECT_EQ(at(b_).high_watermark, Offset{2});
}

TEST_F(ReplicationClusterTest, after_an_unclean_stop_a_broker_does_not_lead_on_in_the_epoch_that_it_finds) {
  create({kA, kB});
  append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  controller_.set_reachable(kA, false);  // a will not learn of its election
  a_.crash();
  a_.start();
  run(milliseconds(100));
  EXPECT_EQ(a_.find("t")->append(testing::make_batch({"b"}), Acks::leader).error().code, Errc::not_leader);
}

TEST_F(ReplicationClusterTest, deleted_records_are_gone_when_no_replica_has_them_also_after_a_restart) {
  create();
  for (const char* value : {"a", "b", "c", "d"}) append(a_, {value});
  ASSERT_TRUE(run_until([&] { return is_level(b_) && is_level(c_); }));
  run(seconds(6));  // the checkpoint of high watermarks is written every five seconds
  network_.block(kA, kC);
  const std::shared_ptr<Partition> led = a_.find("t");
  ASSERT_EQ(led->delete_records(Offset{3})->to, Offset{3});
  ASSERT_TRUE(run_until([&] { return at(b_).log_start == Offset{3}; }));
  run(milliseconds(100));
  EXPECT_EQ(led->delete_records(Offset{3})->everywhere, Offset{0}) << "c has not heard of it";
  network_.unblock(kA, kC);
  ASSERT_TRUE(run_until([&] { return led->delete_records(Offset{3})->everywhere == Offset{3}; }));
  for (SimBroker* broker : {&b_, &c_}) {
    controller_.set_reachable(broker->id(), false);
    broker->crash();
    broker->start();
    EXPECT_EQ(at(*broker).log_start, Offset{3});
    EXPECT_EQ(read(*broker, 3), Values({"d"}));
  }
}

TEST_F(ReplicationClusterTest, a_follower_whose_disk_failed_for_a_while_says_by_itself_that_deleted_records_are_gone) {
  create({kA, kB});
  for (const char* value : {"a", "b", "c"}) append(a_, {value});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  b_.fs().fail_flushes(true);
  const std::shared_ptr<Partition> led = a_.find("t");
  ASSERT_TRUE(led->delete_records(Offset{2}));
  run(seconds(2));
  EXPECT_EQ(led->delete_records(Offset{2})->everywhere, Offset{0});
  b_.fs().fail_flushes(false);
  EXPECT_TRUE(run_until([&] { return led->delete_records(Offset{2})->everywhere == Offset{2}; }));
}

TEST_F(ReplicationClusterTest,
       a_follower_that_connects_again_does_not_say_that_records_are_gone_before_its_disk_knows) {
  create({kA, kB});
  for (const char* value : {"a", "b", "c"}) append(a_, {value});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  b_.fs().fail_flushes(true);
  const std::shared_ptr<Partition> led = a_.find("t");
  ASSERT_TRUE(led->delete_records(Offset{2}));
  ASSERT_TRUE(run_until([&] { return at(b_).log_start == Offset{2}; }));
  network_.break_streams(kA, kB);
  run(seconds(2));
  EXPECT_EQ(led->delete_records(Offset{2})->everywhere, Offset{0});
  b_.fs().fail_flushes(false);
  EXPECT_TRUE(run_until([&] { return led->delete_records(Offset{2})->everywhere == Offset{2}; }));
}

TEST_F(ReplicationClusterTest, followers_flush_at_once_for_a_leader_whose_own_configuration_waits_for_flushes) {
  a_.static_values()["log.flush.interval.messages"] = "1";
  create();
  const Appended appended = append(a_, {"a"});
  EXPECT_TRUE(run_until([&] { return *a_.find("t")->is_acknowledged(appended); }));
  EXPECT_EQ(at(b_).flushed, Offset{1});
  EXPECT_EQ(at(c_).flushed, Offset{1});
}

TEST_F(ReplicationClusterTest, a_flush_that_ends_while_its_follower_connects_again_is_reported) {
  a_.static_values()["log.flush.interval.messages"] = "1";
  create({kA, kB});
  for (int64_t after_us = 0; after_us < 3000; after_us += 20) {
    append(a_, {"a"}, Acks::leader);
    run(std::chrono::microseconds(after_us));
    network_.break_streams(kA, kB);
    const TimePoint began = clock_.now();
    ASSERT_TRUE(run_until([&] { return at(a_).high_watermark == at(a_).log_end; })) << after_us;
    ASSERT_LT(clock_.now() - began, seconds(5)) << "the follower left the in-sync set, " << after_us;
  }
}

TEST_F(ReplicationClusterTest, a_leader_that_begins_to_wait_for_flushes_keeps_its_followers_in_sync) {
  create();
  append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return is_level(b_) && is_level(c_); }));
  ASSERT_EQ(at(b_).flushed, Offset{0});
  a_.static_values()["log.flush.interval.messages"] = "1";
  configure("retention.ms", "1000000000");  // has the leader read its configuration again
  EXPECT_TRUE(run_until([&] { return at(b_).flushed == Offset{1} && at(c_).flushed == Offset{1}; }));
  EXPECT_EQ(state().isr.size(), 3u);
}

TEST_F(ReplicationClusterTest, records_that_arrive_damaged_are_asked_for_again) {
  create({kA, kB});
  network_.set_damage(1);
  const Appended appended = append(a_, {"a"});
  run(milliseconds(500));
  EXPECT_GE(b_.metrics().damaged_messages.value(), 1u);
  EXPECT_EQ(at(b_).log_end, Offset{0});
  network_.set_damage(0);
  ASSERT_TRUE(run_until([&] { return *a_.find("t")->is_acknowledged(appended); }));
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  EXPECT_EQ(read(b_), Values({"a"}));
}

TEST_F(ReplicationClusterTest, a_partition_whose_disk_fails_holds_up_no_other) {
  create({kA, kB});
  create({kA, kB}, "other");
  append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  controller_.configure("t", "flush.messages", "1");
  run(milliseconds(100));
  b_.fs().fail_flushes(true);
  append(a_, {"b"}, Acks::leader);
  ASSERT_TRUE(run_until([&] { return b_.find("t")->is_offline(); }));
  append(a_, {"c"}, Acks::leader);
  const Appended other = append(a_, {"x"}, Acks::all, "other");
  ASSERT_TRUE(run_until([&] { return *a_.find("other")->is_acknowledged(other); }));
  EXPECT_TRUE(run_until([&] { return state().isr == std::vector{kA} && at(a_).high_watermark == Offset{3}; }));
}

TEST_F(ReplicationClusterTest, a_follower_whose_disk_is_full_holds_up_nobody_and_is_back_in_sync_when_there_is_space) {
  create();
  append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return is_level(b_) && is_level(c_); }));
  b_.fs().set_capacity(1);
  const Appended waits = append(a_, {"b"}, Acks::all);
  const TimePoint began = clock_.now();
  ASSERT_TRUE(run_until([&] { return *a_.find("t")->is_acknowledged(waits); }));
  EXPECT_LT(clock_.now() - began, milliseconds(500)) << "replica.lag.time.max.ms is not waited for";
  EXPECT_EQ(state().isr.size(), 2u);
  b_.fs().set_capacity(io::sim::SimFileSystem::kNever);
  EXPECT_TRUE(run_until([&] { return is_level(b_) && state().isr.size() == 3; }));
}

TEST_F(ReplicationClusterTest, followers_of_an_idle_partition_learn_what_retention_took) {
  create();
  for (const char* value : {"a", "b", "c"}) append(a_, {value});
  ASSERT_TRUE(run_until([&] { return is_level(b_) && is_level(c_); }));
  configure("retention.ms", "1000");  // followers leave retention by time to their leader
  run(seconds(301));
  ASSERT_EQ(at(a_).log_start, Offset{3});
  EXPECT_TRUE(run_until([&] { return at(b_).log_start == Offset{3} && at(c_).log_start == Offset{3}; }));
}

TEST_F(ReplicationClusterTest, a_follower_whose_next_record_is_gone_starts_over_where_the_leader_starts) {
  create();
  configure("min.insync.replicas", "1");
  configure("segment.bytes", "1000");
  run(milliseconds(100));
  c_.crash();
  controller_.fence(kC);
  for (int i = 0; i < 100; ++i) append(a_, {std::to_string(i)}, Acks::leader);
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  configure("retention.bytes", "1000");
  run(seconds(301));
  ASSERT_GT(at(a_).log_start, Offset{0});
  c_.start();
  ASSERT_TRUE(run_until([&] { return c_.find("t") != nullptr && is_level(c_); }));
  EXPECT_EQ(at(c_).log_start, at(a_).log_start);
  ASSERT_TRUE(run_until([&] { return state().isr.size() == 3; }));
}

TEST_F(ReplicationClusterTest, a_flush_that_ends_after_the_leader_stops_waiting_is_reported) {
  a_.static_values()["log.flush.interval.messages"] = "1";
  create({kA, kB});
  run(milliseconds(500));
  b_.fs().leave_descriptors(1);  // enough for the segment; postpones the flush
  const Appended appended = append(a_, {"a"});
  run(milliseconds(50));
  ASSERT_EQ(at(b_).log_end, Offset{1});
  ASSERT_EQ(at(b_).flushed, Offset{0});
  a_.static_values().erase("log.flush.interval.messages");
  configure("retention.ms", "1000000000");
  run(milliseconds(50));
  b_.fs().leave_descriptors(io::sim::SimFileSystem::kNever);
  run(seconds(2));
  EXPECT_TRUE(*a_.find("t")->is_acknowledged(appended));
}

TEST_F(ReplicationClusterTest, four_large_batches_travel_in_one_round_trip_and_leave_room_for_other_partitions) {
  create({kA, kB});
  create({kA, kB}, "other");
  network_.block(kB, kA);
  for (int i = 0; i < 6; ++i) append(a_, {std::string(1'000'000, 'x')});
  run(milliseconds(100));
  append(a_, {"a"}, Acks::all, "other");
  run(milliseconds(100));
  EXPECT_EQ(at(b_).log_end, Offset{4});
  EXPECT_EQ(at(b_, "other").log_end, Offset{1});
  network_.unblock(kB, kA);
  EXPECT_TRUE(run_until([&] { return is_level(b_); }));
}

}  // namespace
}  // namespace millrace::replication
