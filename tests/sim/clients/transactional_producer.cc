#include "tests/sim/clients/transactional_producer.h"

#include <algorithm>

#include "tests/sim/clients/passing_client.h"
#include "tests/sim/cluster.h"

#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/add_offsets_to_txn.h"
#include "broker/protocol/messages/add_partitions_to_txn.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/init_producer_id.h"
#include "broker/protocol/messages/produce.h"
#include "broker/protocol/messages/txn_offset_commit.h"
#include "broker/protocol/record_batch.h"

namespace millrace::sim {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;

constexpr int16_t kInitVersion = 4, kAddVersion = 3, kOldEndVersion = 3, kNewEndVersion = 5;
constexpr int16_t kOldProduceVersion = 9, kNewProduceVersion = 12, kOldCommitVersion = 3, kNewCommitVersion = 5;
constexpr int32_t kTransactionTimeoutMs = 5000;
constexpr int32_t kNewTopicPartition = 1;  // PassingClient has partition 0
constexpr int16_t kLost = -1000;           // no answer

// With these answers to a commit the coordinator has not committed, and never will.
bool refuses_for_good(int16_t error) {
  return error == protocol::wire(ErrorCode::invalid_producer_epoch) ||
         error == protocol::wire(ErrorCode::producer_fenced) || error == protocol::wire(ErrorCode::invalid_txn_state) ||
         error == protocol::wire(ErrorCode::invalid_producer_id_mapping);
}

}  // namespace

TransactionalProducer::TransactionalProducer(Cluster& cluster, Ledger& ledger, int64_t number, Way way)
    : cluster_(cluster),
      ledger_(ledger),
      client_(cluster.world(), "transactions-" + std::to_string(number)),
      number_(number),
      way_(way),
      name_("tx-" + std::to_string(number)) {}

void TransactionalProducer::again(int64_t after_ms) {
  cluster_.world().timers->run_after(milliseconds(after_ms), [this] { step(); });
}

void TransactionalProducer::step() {
  if (coordinator_ == kNoBroker) return find(1, name_, coordinator_);
  if (group_coordinator_ == kNoBroker) return find(0, group(), group_coordinator_);
  if (id_ < 0) return take_epoch();
  if (!cluster_.is_draining()) begin();
}

void TransactionalProducer::find(int8_t key_type, const std::string& key, BrokerId& coordinator) {
  protocol::FindCoordinatorRequest request;
  request.key = key;
  request.key_type = key_type;
  client_.call(cluster_.any_node().id(), kFindCoordinatorVersion, request, kPatience,
               [this, &coordinator](const Result<protocol::FindCoordinatorResponse>& response) {
                 const bool found = response && response->error_code == 0;
                 if (found) coordinator = BrokerId{response->node_id};
                 again(found ? 1 : 50);
               });
}

void TransactionalProducer::give_up(const std::string& what, int16_t error) {
  cluster_.world().trace.count("transactions given up");
  cluster_.world().trace.line(name_ + " gives up transaction " + std::to_string(transaction_) + " at " + what +
                              ": error " + std::to_string(error));
  id_ = -1;
  coordinator_ = group_coordinator_ = kNoBroker;
  again(20 + static_cast<int64_t>(cluster_.world().random.below(50)));
}

void TransactionalProducer::set_epoch(int64_t id, int16_t epoch) {
  if (id != id_ || epoch != epoch_) sequences_.fill(0);
  id_ = last_id_ = id;
  epoch_ = epoch;
}

void TransactionalProducer::take_epoch() {
  protocol::InitProducerIdRequest request;
  request.transactional_id = name_;
  request.transaction_timeout_ms = kTransactionTimeoutMs;
  client_.call(
      coordinator_, kInitVersion, request, kPatience, [this](const Result<protocol::InitProducerIdResponse>& response) {
        if (!response || response->error_code != 0) {
          coordinator_ = kNoBroker;
          return again(50);
        }
        if (response->producer_id == last_id_ && response->producer_epoch <= epoch_) {
          cluster_.world().trace.violation(
              "a new producer fences its predecessor",
              name_ + " gets epoch " + std::to_string(response->producer_epoch) + " after " + std::to_string(epoch_));
        }
        set_epoch(response->producer_id, response->producer_epoch);
        in_transaction_ = false;  // an earlier one has ended
        again(1);
      });
}

void TransactionalProducer::begin() {
  in_transaction_ = true;
  ledger_.set_fate({number_, ++transaction_}, Ledger::Fate::aborted);  // until a commit is sent
  new_topic_.clear();
  for (const char* name : PassingClient::kTopics) {
    const metadata::TopicImage* topic = cluster_.image().find_topic(name);
    if (topic != nullptr && !visited_.contains(topic->id)) new_topic_ = name;
  }
  if (way_ == Way::old) return add_partitions();
  write(0);
}

void TransactionalProducer::add_partitions() {
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = name_;
  request.v3_and_below_producer_id = id_;
  request.v3_and_below_producer_epoch = epoch_;
  request.v3_and_below_topics.push_back({.name = Ledger::kTopic, .partitions = {0, 1}});
  if (!new_topic_.empty())
    request.v3_and_below_topics.push_back({.name = new_topic_, .partitions = {kNewTopicPartition}});
  client_.call(coordinator_, kAddVersion, request, kPatience,
               [this](const Result<protocol::AddPartitionsToTxnResponse>& response) {
                 int16_t error = response ? 0 : kLost;
                 if (response) {
                   for (const auto& topic : response->results_by_topic_v3_and_below) {
                     for (const auto& each : topic.results_by_partition)
                       error = std::max(error, each.partition_error_code);
                   }
                 }
                 if (error != 0) return give_up("AddPartitionsToTxn", error);
                 add_offsets();
               });
}

void TransactionalProducer::add_offsets() {
  protocol::AddOffsetsToTxnRequest request;
  request.transactional_id = name_;
  request.producer_id = id_;
  request.producer_epoch = epoch_;
  request.group_id = group();
  client_.call(coordinator_, kAddVersion, request, kPatience,
               [this](const Result<protocol::AddOffsetsToTxnResponse>& response) {
                 const int16_t error = response ? response->error_code : kLost;
                 if (error != 0) return give_up("AddOffsetsToTxn", error);
                 write(0);
               });
}

void TransactionalProducer::write(int32_t partition) {
  if (partition == Ledger::kPartitions) return write_to_new_topic();
  if (partition == 0 && way_ == Way::old && cluster_.scope().has_late_writes && cluster_.world().random.chance(3))
    return abort_during_write();
  produce({Ledger::kTopic, partition}, sequences_.at(static_cast<size_t>(partition))++,
          [this, partition] { write(partition + 1); });
}

void TransactionalProducer::write_to_new_topic() {
  const metadata::TopicImage* topic = cluster_.image().find_topic(new_topic_);
  if (topic == nullptr) return commit_offset();
  // A leader that never answers must not stop all transactions.
  if (cluster_.world().random.chance(4)) visited_.insert(topic->id);
  produce({new_topic_, kNewTopicPartition}, 0, [this, id = topic->id] {
    cluster_.world().trace.count("transactions in topics that come and go");
    visited_.insert(id);
    commit_offset();
  });
}

void TransactionalProducer::produce(const Place& place, int32_t sequence, std::function<void()> then) {
  send_record(place, sequence, [this, then = std::move(then)](int16_t error) {
    if (error != 0) return give_up("Produce", error);
    then();
  });
}

// The next transaction has the same epoch. It begins only after both answers, so the write cannot belong to it.
void TransactionalProducer::abort_during_write() {
  const auto finish = [this, errors = std::make_shared<std::vector<int16_t>>()](int16_t error) {
    errors->push_back(error);
    if (errors->size() < 2) return;
    if (error != 0 || errors->front() != 0) return give_up("an early abort", error != 0 ? error : errors->front());
    in_transaction_ = false;
    again(1);
  };
  send_record({Ledger::kTopic, 0}, sequences_[0]++, finish);
  cluster_.world().timers->run_after(milliseconds(5), [this, finish] {
    client_.call(coordinator_, kOldEndVersion, end_request(false), kPatience,
                 [finish](const Result<protocol::EndTxnResponse>& response) {
                   finish(response ? response->error_code : kLost);
                 });
  });
}

void TransactionalProducer::send_record(const Place& place, int32_t sequence, std::function<void(int16_t)> done) {
  const std::string value = std::to_string(number_) + ":" + std::to_string(transaction_);
  protocol::RecordBatchBuilder builder;
  builder.producer(ProducerId{id_}, ProducerEpoch{epoch_}, Sequence{sequence})
      .attributes(protocol::kTransactionalBit)
      .add(cluster_.world().clock.wall_ms(), std::nullopt, as_bytes(value));
  protocol::ProduceRequest request;
  request.transactional_id = name_;
  request.acks = -1;
  request.timeout_ms = static_cast<int32_t>(kTimeout.count());
  request.topic_data.push_back(
      {.name = place.first, .partition_data = {{.index = place.second, .records = builder.build()}}});
  const int16_t version = way_ == Way::old ? kOldProduceVersion : kNewProduceVersion;
  client_.call(cluster_.broker_for(place), version, request, kPatience,
               [done = std::move(done)](const Result<protocol::ProduceResponse>& response) {
                 done(response ? response->responses.at(0).partition_responses.at(0).error_code : kLost);
               });
}

void TransactionalProducer::commit_offset() {
  protocol::TxnOffsetCommitRequest request;
  request.transactional_id = name_;
  request.group_id = group();
  request.producer_id = id_;
  request.producer_epoch = epoch_;
  request.topics.push_back(
      {.name = Ledger::kTopic, .partitions = {{.partition_index = 0, .committed_offset = transaction_}}});
  const int16_t version = way_ == Way::old ? kOldCommitVersion : kNewCommitVersion;
  client_.call(group_coordinator_, version, request, kPatience,
               [this](const Result<protocol::TxnOffsetCommitResponse>& response) {
                 const int16_t error = response ? response->topics.at(0).partitions.at(0).error_code : kLost;
                 if (error != 0) return give_up("TxnOffsetCommit", error);
                 end(!cluster_.world().random.chance(4));
               });
}

protocol::EndTxnRequest TransactionalProducer::end_request(bool commits) const {
  protocol::EndTxnRequest request;
  request.transactional_id = name_;
  request.producer_id = id_;
  request.producer_epoch = epoch_;
  request.committed = commits;
  return request;
}

void TransactionalProducer::end(bool commits) {
  const Ledger::Transaction transaction{number_, transaction_};
  if (commits) ledger_.set_fate(transaction, Ledger::Fate::unknown);
  const protocol::EndTxnRequest request = end_request(commits);
  const int16_t version = way_ == Way::old ? kOldEndVersion : kNewEndVersion;
  client_.call(coordinator_, version, request, kPatience,
               [this, commits, transaction](const Result<protocol::EndTxnResponse>& response) {
                 const int16_t error = response ? response->error_code : kLost;
                 if (commits && refuses_for_good(error)) ledger_.set_fate(transaction, Ledger::Fate::aborted);
                 if (error != 0) return give_up("EndTxn", error);
                 if (commits) ledger_.set_fate(transaction, Ledger::Fate::committed);
                 cluster_.world().trace.count(commits ? "transactions committed" : "transactions aborted");
                 if (way_ == Way::own_epochs) set_epoch(response->producer_id, response->producer_epoch);
                 in_transaction_ = false;
                 again(1 + static_cast<int64_t>(cluster_.world().random.below(40)) * cluster_.scope().leisure());
               });
}

}  // namespace millrace::sim
