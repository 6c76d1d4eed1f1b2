#pragma once

#include <gmock/gmock.h>

#include "broker/backup/backups.h"
#include "broker/backup/context.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/state/controller_state.h"
#include "broker/replication/tiered_log.h"
#include "broker/tiering/tiering_test_support.h"

namespace millrace::backup {

using replication::testing::kSelf;
using replication::testing::make_batch;
using replication::testing::Values;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::HasSubstr;
using Request = protocol::ManageBackupsRequest;
using Response = protocol::ManageBackupsResponse;

// One broker that is also the controller, with the tiered topic "t" and the untiered topic "plain". It writes a restore
// point each second, and archives a partition at 2 KiB.
class BackupTest : public tiering::TieringTest {
 protected:
  void SetUp() override {
    TieringTest::SetUp();
    bucket_.page_size = 100;
    static_values_.insert({{"millrace.backup.enable", "true"},
                           {"millrace.backup.interval.ms", "1000"},
                           {"millrace.trash.retention.ms", "60000"}});
    record(metadata::ClusterRecord{"c"});
    record(metadata::FeatureRecord{std::string(metadata::kVersionFeature), metadata::kTieringLevel});
    record(metadata::FenceBrokerRecord{.id = kSelf, .fenced = false});
    plain_ = create("plain", 2);
    publish_all();
    start_backups();
  }
  void TearDown() override {
    stop_backups();
    TieringTest::TearDown();
  }
  void stop_backups() {
    stop_tiering();
    backups_.reset();
  }
  void start_backups() {
    Context context{context_, &storage_->identity(), &storage_->collector(), &backup_metrics_, 4096};
    context.call_broker = [this](BrokerId, Step step, Bytes body, Duration, auto done) {
      if (before_step_) before_step_(step);
      backups_->take_step(static_cast<int8_t>(step), std::move(body), [this, step, done](Result<Bytes> response) {
        if (after_step_) after_step_(step);
        done(std::move(response));
      });
    };
    context.change_metadata = [this](const metadata::ChangeRecovery& command, const auto& done) {
      done(change(command));
    };
    context.commit_gates = [this] { return gates_; };
    context.hold_topics = hold_topics_;
    backups_ = std::make_unique<Backups>(std::move(context));
    backups_->start();
  }
  void restart_broker() {
    stop_backups();
    restart();
    start_backups();
  }

  metadata::DecisionContext decision_context() {
    return {.config = context_.config,
            .new_uuid = [this] { return random_.uuid(); },
            .now = {machine_.clock.now(), machine_.clock.wall_ms()}};
  }
  template <class Reply>
  Reply commit(const metadata::Decision<Reply>& decision) {
    for (const machine::Record& one : decision.records) builder_.apply(Offset{next_++}, one);
    publish_all();
    return decision.reply;
  }
  Status change(const metadata::ChangeRecovery& command) {
    const metadata::ControllerState controller(metadata::ImageBuilder(builder_.image()),
                                               machine_.clock.now() - minutes(5));
    return commit(decide(controller, command, decision_context()));
  }
  void delete_topic(const std::string& name) {
    commit(decide(builder_.current(), metadata::DeleteTopics{.topics = {name}}, decision_context()));
  }
  void elect(const std::string& name) {
    const metadata::TopicImage topic = *builder_.current().find_topic(name);
    metadata::PartitionImage next = topic.partitions[0];
    next.leader = kSelf;
    next.leader_epoch = next.leader_epoch.next();
    record(metadata::PartitionChangeRecord{topic.id, PartitionIndex{0}, next});
    publish_all();
  }
  metadata::BackupState state() const { return recovery_of(builder_.current()).backup; }

  // Polls until the operation has finished, and returns its first problem or "".
  std::string run(Action action, Request request) {
    request.action = static_cast<int8_t>(action);
    request.operation_id = random_.uuid();
    const auto response = std::make_shared<Result<Response>>(Response());
    for (int polls = 0; polls < 30 && *response && !(*response)->is_finished; ++polls) {
      backups_->manage(request, [response](Result<Response> answer) { *response = std::move(answer); });
      pass(seconds(1));
    }
    if (!*response) return response->error().to_string();
    if (!(*response)->problems.empty()) return (*response)->problems[0];
    return (*response)->is_finished ? "" : "it has not finished";
  }
  std::string verify(Timestamp time = -1) { return run(Action::verify, {.time_ms = time}); }
  std::string restore(const std::string& topic, const std::string& name, Timestamp time = -1) {
    return run(Action::restore_topic, {.time_ms = time, .topic = topic, .new_name = name});
  }

  // Appends 250 bytes each second.
  void trickle(int count) {
    for (; count > 0; --count) {
      append("plain", {value_at(find("plain")->offsets()->log_end.value())});
      pass(seconds(1));
    }
    pass(seconds(2));
  }
  Values all_of(const std::string& topic) {
    Values all;
    const std::shared_ptr<replication::Partition> partition = find(topic);
    const replication::PartitionOffsets ends = *partition->offsets();
    for (Offset at = ends.log_start; at < ends.log_end; at = ends.log_start.next(std::ssize(all))) {
      const Values more =
          at >= ends.local_start
              ? read(topic, at.value())
              : replication::testing::values_of(*storage::load(read_remote(*partition->tier().remote_log(), at)->read));
      if (more.empty()) break;
      all.insert(all.end(), more.begin(), more.end());
    }
    return all;
  }
  std::vector<std::string> keys_with(const std::string& part) const {
    std::vector<std::string> found;
    for (const auto& each : bucket_.objects) {
      if (each.first.find(part) != std::string::npos) found.push_back(each.first);
    }
    return found;
  }

  Uuid plain_;
  std::function<void(Step)> before_step_, after_step_;
  std::function<void(Duration)> hold_topics_;  // for the next start
  std::vector<std::shared_ptr<transactions::CommitGate>> gates_;
  BackupMetrics backup_metrics_;
  std::unique_ptr<Backups> backups_;
};

}  // namespace millrace::backup
