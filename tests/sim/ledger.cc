#include "tests/sim/ledger.h"

#include <algorithm>

#include "tests/sim/clients/transactional_producer.h"
#include "tests/sim/cluster.h"

#include "broker/protocol/end_marker.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/create_topics.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/offset_fetch.h"
#include "broker/protocol/record_batch.h"

namespace millrace::sim {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;

constexpr int16_t kCreateVersion = 5;
constexpr milliseconds kLookAgainAfter{200};

std::string words_for(const Ledger::Transaction& transaction) {
  return std::to_string(transaction.first) + ":" + std::to_string(transaction.second);
}

}  // namespace

Ledger::Ledger(Cluster& cluster) : cluster_(cluster), client_(cluster.world(), "ledger") {
  using Way = TransactionalProducer::Way;
  int64_t number = 0;
  for (const Way way : {Way::own_epochs, Way::own_epochs, Way::old}) {
    producers_.push_back(std::make_unique<TransactionalProducer>(cluster, *this, ++number, way));
  }
}

Ledger::~Ledger() = default;

void Ledger::set_fate(const Transaction& transaction, Fate fate) {
  if (!fates_.contains(transaction) && cluster_.scope().has_power_cuts && !cluster_.is_healed())
    doubtful_.insert(transaction);
  fates_[transaction] = fate;
}

void Ledger::start() { create_topic(); }

void Ledger::create_topic() {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = static_cast<int32_t>(kTimeout.count());
  auto& topic = request.topics.emplace_back();
  topic.name = kTopic;
  topic.num_partitions = kPartitions;
  topic.replication_factor = 3;
  topic.configs = {{.name = "min.insync.replicas", .value = "2"}, {.name = "segment.ms", .value = "1500"}};
  client_.call(cluster_.any_node().id(), kCreateVersion, request, kPatience,
               [this](const Result<protocol::CreateTopicsResponse>& response) {
                 const int16_t error = response && !response->topics.empty() ? response->topics[0].error_code : -1;
                 if (error != 0 && error != protocol::wire(ErrorCode::topic_already_exists)) {
                   cluster_.world().timers->run_after(milliseconds(100), [this] { create_topic(); });
                   return;
                 }
                 for (const auto& producer : producers_) producer->start();
                 look();
               });
}

bool Ledger::are_done() const {
  return cluster_.is_draining() &&
         std::all_of(producers_.begin(), producers_.end(), [](const auto& producer) { return producer->is_done(); });
}

void Ledger::look() {
  for (auto& there : there_) there.clear();
  is_final_look_ = are_done();
  read(0, 0);
}

void Ledger::read(int32_t partition, int64_t from) {
  if (from == 0) aborted_producers_.clear();
  protocol::FetchRequest request;
  request.max_bytes = 1 << 20;
  request.isolation_level = 1;
  request.topics.push_back(
      {.topic = kTopic,
       .partitions = {{.partition = partition, .fetch_offset = from, .partition_max_bytes = 1 << 16}}});
  client_.call(cluster_.replica_for({kTopic, partition}), kFetchVersion, request, kPatience,
               [this, partition, from](const Result<protocol::FetchResponse>& response) {
                 answered(partition, from, response);
               });
}

void Ledger::answered(int32_t partition, int64_t from, const Result<protocol::FetchResponse>& response) {
  const bool is_good =
      response && !response->responses.empty() && response->responses[0].partitions.at(0).error_code == 0;
  // A power cut has removed records that this look has read.
  if (!is_good && response && !response->responses.empty() && cluster_.scope().has_power_cuts &&
      response->responses[0].partitions.at(0).error_code == protocol::wire(ErrorCode::offset_out_of_range)) {
    return end_look(" the log is shorter than it was");
  }
  if (!is_good) {
    cluster_.world().timers->run_after(milliseconds(50), [this, partition, from] { read(partition, from); });
    return;
  }
  const int64_t next = take(partition, from, *response);
  const auto& answer = response->responses[0].partitions[0];
  if (next > from && next < answer.last_stable_offset) return read(partition, next);
  if (is_final_look_ && next < answer.high_watermark) {
    return end_look(" partition " + std::to_string(partition) + " is undecided from offset " + std::to_string(next));
  }
  if (partition + 1 < kPartitions) return read(partition + 1, 0);
  compare();
}

// Does what consumers do with aborted transactions.
int64_t Ledger::take(int32_t partition, int64_t from, const protocol::FetchResponse& response) {
  const auto& answer = response.responses[0].partitions[0];
  if (!answer.records.is_bytes()) return from;
  std::multimap<int64_t, int64_t> aborted;  // first offset -> producer
  for (const auto& one : *answer.aborted_transactions) aborted.emplace(one.first_offset, one.producer_id);
  const Bytes& batches = answer.records.bytes();
  int64_t next = from;
  for (size_t at = 0; batches.size() - at >= protocol::kBatchHeaderBytes;) {
    const auto header = protocol::BatchHeader::decode(batches.data() + at);
    if (header.total_bytes() > batches.size() - at) break;
    const Bytes batch = batches.slice(at, header.total_bytes());
    at += header.total_bytes();
    while (!aborted.empty() && aborted.begin()->first <= header.last_offset().value()) {
      aborted_producers_.insert(aborted.begin()->second);
      aborted.erase(aborted.begin());
    }
    next = header.next_offset().value();
    if (header.has(protocol::kControlBit)) {
      const auto marker = protocol::read_end_marker(batch.view().subspan(protocol::kBatchHeaderBytes));
      if (marker && !marker->commits) aborted_producers_.erase(header.producer_id.value());
    } else {
      const bool is_aborted = aborted_producers_.contains(header.producer_id.value());
      remember(partition, batch, header.base_offset.value(), is_aborted);
      if (!is_aborted) take_records(partition, batch, from);
    }
  }
  return next;
}

void Ledger::take_records(int32_t partition, const Bytes& batch, int64_t from) {
  const Result<std::vector<protocol::Record>> records = protocol::read_batch(batch);
  if (!records) return;  // damaged
  for (const protocol::Record& record : *records) {
    if (record.offset.value() < from) continue;
    const Value value = Value::parse(std::string(record.value->text()));
    const Transaction transaction{value.producer, value.number};
    const std::string here = words_for(transaction) + " in partition " + std::to_string(partition);
    if (!there_.at(static_cast<size_t>(partition)).insert(transaction).second && !doubtful_.contains(transaction)) {
      cluster_.world().trace.violation("a transaction writes once", here);
    }
    if (fates_[transaction] == Fate::aborted && !doubtful_.contains(transaction)) {
      cluster_.world().trace.violation("readers of committed data see no aborted transaction", here);
    }
  }
}

void Ledger::remember(int32_t partition, const Bytes& batch, int64_t offset, bool is_aborted) {
  Log& log = logs_.at(static_cast<size_t>(partition));
  if (log.records.contains(offset)) return;
  for (const Stored& stored : stored_in(batch, offset).records) {
    log.records.emplace(stored.offset, stored);
    if (is_aborted) log.aborted.insert(stored.offset);
  }
}

void Ledger::compare() {
  if (!is_final_look_) return end_look({});
  for (const auto& [transaction, fate] : fates_) {
    if (doubtful_.contains(transaction)) continue;
    const bool is_first = there_[0].contains(transaction);
    if (is_first != there_[1].contains(transaction)) {
      return cluster_.world().trace.violation("a transaction commits everywhere or nowhere", words_for(transaction));
    }
    if (fate == Fate::committed && !is_first) {
      return cluster_.world().trace.violation("no committed transaction is lost", words_for(transaction));
    }
  }
  look_at_offsets(0);
}

void Ledger::look_at_offsets(size_t which) {
  if (which == producers_.size()) return end_look({});
  const TransactionalProducer& producer = *producers_[which];
  protocol::OffsetFetchRequest request;
  request.group_id = producer.group();
  request.require_stable = true;
  request.topics->push_back({.name = kTopic, .partition_indexes = {0}});
  const std::string group = producer.group();
  const BrokerId coordinator = cluster_.coordinator_of(group);
  client_.call(coordinator, kFetchOffsetsVersion, request, kPatience,
               [this, which, group](const Result<protocol::OffsetFetchResponse>& response) {
                 const int16_t error = !response                   ? -1
                                       : response->error_code != 0 ? response->error_code
                                                                   : response->topics.at(0).partitions.at(0).error_code;
                 if (error != 0) return end_look(" offsets of " + group + ": error " + std::to_string(error));
                 int64_t newest = -1;
                 for (const Transaction& one : there_[0]) {
                   if (one.first == producers_[which]->number()) newest = std::max(newest, one.second);
                 }
                 const int64_t offset = response->topics[0].partitions[0].committed_offset;
                 const auto is_sure = [&](int64_t number) {
                   return number >= 0 && !doubtful_.contains({producers_[which]->number(), number});
                 };
                 if (offset != newest && (doubtful_.empty() || is_sure(offset) || is_sure(newest))) {
                   return cluster_.world().trace.violation(
                       "offsets commit with their transaction",
                       group + " has " + std::to_string(offset) + ", not " + std::to_string(newest));
                 }
                 look_at_offsets(which + 1);
               });
}

void Ledger::end_look(std::string wrong) {
  has_looked_ = is_final_look_;
  wrong_ = std::move(wrong);
  cluster_.world().timers->run_after(kLookAgainAfter * cluster_.scope().leisure(), [this] { look(); });
}

void Ledger::lose(BrokerId broker, bool silently) {
  client_.lose(broker, silently);
  for (const auto& producer : producers_) producer->lose(broker, silently);
}

}  // namespace millrace::sim
