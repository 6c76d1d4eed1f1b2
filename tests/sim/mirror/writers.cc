#include "tests/sim/mirror/writers.h"

#include <algorithm>

#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/end_txn.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/init_producer_id.h"
#include "broker/protocol/messages/produce.h"
#include "broker/protocol/record_batch.h"

namespace millrace::sim {
namespace {

constexpr int16_t kInitVersion = 4, kJoiningProduceVersion = 12, kEndVersion = 5;
constexpr int16_t kNoAnswer = -1000;
constexpr int16_t kReadOnly = protocol::wire(protocol::ErrorCode::policy_violation);

// The offsets of the records that a reader of committed data skips.
std::set<int64_t> aborted_in(const ReplicaLog& log) {
  std::set<int64_t> aborted;
  std::map<ProducerId, std::vector<int64_t>> open;
  for (const auto& [offset, batch] : log.batches) {
    const auto header = protocol::BatchHeader::decode(batch.data());
    std::vector<int64_t>& offsets = open[header.producer_id];
    if (header.has(protocol::kControlBit)) {
      if (!is_commit_marker(batch)) aborted.insert(offsets.begin(), offsets.end());
      offsets.clear();
    } else if (header.has(protocol::kTransactionalBit)) {
      offsets.push_back(offset);
    }
  }
  for (const auto& [producer, offsets] : open) aborted.insert(offsets.begin(), offsets.end());
  return aborted;
}

}  // namespace

void Writers::start(const Writers& others) {
  for (int32_t p = 0; p < kSwitchedPartitions; ++p) running_.push_back(write_records(p, others));
  running_.push_back(write_transactions());
}

bool Writers::have_stopped() const {
  return std::all_of(running_.begin(), running_.end(), [](const Work& each) { return each.await_ready(); });
}

Writers::Written Writers::next_record(int32_t partition) {
  return {.partition = partition, .value = site_.name() + "-" + std::to_string(++values_), .first_term = term_};
}

io::Task<int16_t> Writers::produce(PatientClient& client, Identity who, int32_t sequence, Written& record) {
  protocol::RecordBatchBuilder builder;
  builder.producer(ProducerId{who.id}, ProducerEpoch{who.epoch}, Sequence{sequence});
  if (who.transactional_id) builder.attributes(protocol::kTransactionalBit);
  builder.add(world_.clock.wall_ms(), std::nullopt, as_bytes(record.value));
  protocol::ProduceRequest request;
  request.transactional_id = who.transactional_id;
  request.acks = -1;
  request.timeout_ms = static_cast<int32_t>(kTimeout.count());
  request.topic_data.push_back(
      {.name = kSwitchedTopic, .partition_data = {{.index = record.partition, .records = builder.build()}}});
  // A broker that does not know of the switch yet is most likely to accept what it must not.
  const SimNode& broker =
      world_.random.chance(8) ? site_.any_node() : site_.leader_of({kSwitchedTopic, record.partition});
  const auto response = co_await client.call(broker.id(), kJoiningProduceVersion, request);
  if (!response) co_return kNoAnswer;
  const auto& answer = response->responses.at(0).partition_responses.at(0);
  record.offset = answer.base_offset;
  record.last_term = term_;
  co_return answer.error_code;
}

// Each producer ID writes so few batches that the partition remembers all of them. While the topic is read-only, the
// producer tries the ID that the other cluster has used last, so its first batch after a promotion looks like a
// duplicate.
Writers::Work Writers::write_records(int32_t partition, const Writers& others) {
  constexpr int32_t kBatchesPerId = 4;
  PatientClient& client = site_.new_client("writer");
  const auto index = static_cast<size_t>(partition);
  int64_t own_id = (int64_t{site_.nodes().front()->id().value()} << 40) + (int64_t{partition} << 32);
  std::set<int64_t> used;  // producer IDs that may have written to this cluster
  Identity who{.id = ++own_id};
  int32_t sequence = 0;
  Written record = next_record(partition);
  while (!is_stopping_) {
    const int16_t error = co_await produce(client, who, sequence, record);
    const bool is_disordered = error == protocol::wire(protocol::ErrorCode::out_of_order_sequence_number);
    const metadata::MirroredTopic* const entry = site_.entry(kSwitchedTopic);
    if (error != kReadOnly && (entry == nullptr || entry->role() != metadata::MirrorRole::copy)) used.insert(who.id);
    if (error == 0) {
      if (who.id != own_id && sequence == 0) world_.trace.count("mirror: producers with the ID of a copied one");
      acknowledged_.push_back(record);
      producers_[index] = {who.id, record.offset + 1};
      ++sequence;
    }
    co_await client.pause(some_ms(world_, 10, 150));
    if (error == 0 || error == kReadOnly || is_disordered) record = next_record(partition);
    if (error == kReadOnly || is_disordered || sequence == kBatchesPerId) {
      const int64_t copied = others.producers_[index].id;
      who.id = error == kReadOnly && copied >= 0 && !used.contains(copied) ? copied : ++own_id;
      sequence = 0;
    }
  }
  co_return {};
}

// A transaction is open for most of the time. After an error, the producer begins again, which aborts it.
Writers::Work Writers::write_transactions() {
  PatientClient& client = site_.new_client("transactions");
  Identity who{.transactional_id = "transfers"};
  BrokerId coordinator = kNoBroker;
  while (!is_stopping_) {
    co_await client.pause(some_ms(world_, 20, 200));
    if (who.id < 0) {
      protocol::FindCoordinatorRequest search;
      search.key = *who.transactional_id;
      search.key_type = 1;
      const auto found = co_await client.call(site_.any_node().id(), kFindCoordinatorVersion, search);
      if (!found || found->error_code != 0) continue;
      coordinator = BrokerId{found->node_id};
      protocol::InitProducerIdRequest request;
      request.transactional_id = who.transactional_id;
      request.transaction_timeout_ms = 5000;
      const auto response = co_await client.call(coordinator, kInitVersion, request);
      if (!response || response->error_code != 0) continue;
      who.id = response->producer_id;
      who.epoch = response->producer_epoch;
    }
    std::vector<Written> records;
    int16_t error = 0;
    for (int32_t p = 0; p < kSwitchedPartitions && error == 0; ++p) {
      Written& record = records.emplace_back(next_record(p));
      uncommitted_.insert(record.value);
      error = co_await produce(client, who, 0, record);
      co_await client.pause(some_ms(world_, 20, 300));
    }
    protocol::EndTxnRequest request;
    request.transactional_id = *who.transactional_id;
    request.producer_id = std::exchange(who.id, -1);
    if (error != 0) continue;
    request.producer_epoch = who.epoch;
    request.committed = !world_.random.chance(4);
    for (const Written& record : records) {
      if (request.committed) uncommitted_.erase(record.value);
    }
    const auto response = co_await client.call(coordinator, kEndVersion, request);
    const bool has_ended = response && response->error_code == 0;
    for (Written& record : records) {
      record.is_committed = has_ended && request.committed;
      acknowledged_.push_back(record);
    }
    if (!has_ended) continue;
    who.id = response->producer_id;
    who.epoch = response->producer_epoch;
  }
  co_return {};
}

void Writers::expect_records(int32_t partition, const ReplicaLog& log, const std::vector<ReplicaLog>& saved) const {
  const Contents kept = log.contents();
  const std::set<int64_t> aborted = aborted_in(log);
  std::vector<Contents> set_aside;
  set_aside.reserve(saved.size());
  for (const ReplicaLog& each : saved) set_aside.push_back(each.contents());
  const auto describe = [&](const std::string& value, int64_t offset) {
    return value + " at offset " + std::to_string(offset) + " of " + to_string({kSwitchedTopic, partition});
  };
  for (const Written& record : acknowledged_) {
    if (record.partition != partition) continue;
    const auto has_it = [&](const Contents& contents) {
      const auto found = contents.records.find(record.offset);
      return found != contents.records.end() && found->second.value == record.value;
    };
    const bool was_forced = forced_.lower_bound(record.first_term) != forced_.upper_bound(record.last_term);
    if (has_it(kept)) {
      world_.trace.count("mirror: acknowledged records that the last primary has");
      if (record.is_committed && !was_forced && aborted.contains(record.offset))
        world_.trace.violation("a planned switch keeps committed transactions", describe(record.value, record.offset));
    } else if (!was_forced) {
      world_.trace.violation("a planned switch loses no acknowledged record", describe(record.value, record.offset));
    } else if (std::any_of(set_aside.begin(), set_aside.end(), has_it)) {
      world_.trace.count("mirror: acknowledged records that were saved");
    } else {
      world_.trace.violation("an old primary saves what it truncates", describe(record.value, record.offset));
    }
  }
  for (const auto& [offset, record] : kept.records) {
    if (uncommitted_.contains(record.value) && !aborted.contains(offset))
      world_.trace.violation("a switch commits no transaction", describe(record.value, offset));
  }
}

}  // namespace millrace::sim
