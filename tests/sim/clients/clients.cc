#include "tests/sim/clients/clients.h"

#include <algorithm>

#include "tests/sim/clients/crew.h"
#include "tests/sim/clients/group_member.h"
#include "tests/sim/clients/history_client.h"
#include "tests/sim/clients/offsets_watcher.h"
#include "tests/sim/clients/passing_client.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults/faults.h"
#include "tests/sim/group_truth.h"
#include "tests/sim/ledger.h"
#include "tests/sim/queue_scenario.h"

#include "broker/protocol/error_code.h"
#include "broker/protocol/hash.h"
#include "broker/protocol/messages/create_topics.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/init_producer_id.h"
#include "broker/protocol/messages/produce.h"
#include "broker/protocol/record_batch.h"

namespace millrace::sim {
namespace {

using protocol::ErrorCode;
using std::chrono::milliseconds;

constexpr int16_t kInitProducerIdVersion = 4, kCreateTopicsVersion = 5;
constexpr milliseconds kReadPauseMax{20};
constexpr size_t kInFlightMax = 3;
constexpr size_t kNoHistory = SIZE_MAX;  // of a producer whose records were given up

// With these errors the log does not contain the batch.
bool is_passing(int16_t error) {
  return error == protocol::wire(ErrorCode::not_leader_or_follower) ||
         error == protocol::wire(ErrorCode::not_enough_replicas) ||
         error == protocol::wire(ErrorCode::kafka_storage_error);
}

}  // namespace

Producer::Producer(Cluster& cluster, Place place, int64_t number, bool all)
    : cluster_(cluster),
      client_(cluster.world(), "producer-" + std::to_string(number)),
      place_(std::move(place)),
      number_(number),
      all_(all) {}

void Producer::again(Duration after) {
  cluster_.world().timers->run_after(after, [this] { step(); });
}

void Producer::step() {
  if (id_ < 0) return take_id();
  auto& random = cluster_.world().random;
  if (batches_.empty()) {
    if (cluster_.is_draining() || (cluster_.is_healed() && !all_)) return;
    for (uint64_t batches = random.below(kInFlightMax) + 1; batches > 0; --batches) {
      Batch batch{.sequence = next_sequence_,
                  .begun = cluster_.world().clock.now(),
                  .begun_ms = cluster_.world().clock.wall_ms()};
      for (uint64_t i = random.below(3) + 1; i > 0; --i) batch.values.push_back({number_, next_value_++});
      next_sequence_ += static_cast<int32_t>(batch.values.size());
      batches_.push_back(std::move(batch));
    }
  }
  send_all();
}

void Producer::take_id() {
  protocol::InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  // Asks the leader. With random brokers, two requests in a row could time out, which exceeds the limit for outages.
  const BrokerId broker = cluster_.broker_for(place_);
  client_.call(broker, kInitProducerIdVersion, request, kPatience,
               [this](const Result<protocol::InitProducerIdResponse>& response) {
                 if (response && response->error_code == 0) id_ = response->producer_id;
                 known_in_ = cluster_.truth().histories(place_);
                 again(milliseconds(id_ < 0 ? 50 : 1));
               });
}

void Producer::send_all() {
  const BrokerId broker = cluster_.broker_for(place_);
  acked_ = 0;
  failed_ = refused_ = lost_ = false;
  in_flight_ = batches_.size();
  sent_in_ = cluster_.truth().histories(place_);
  for (size_t which = 0; which < batches_.size(); ++which) {
    const Batch& batch = batches_[which];
    protocol::ProduceRequest request;
    request.transactional_id = std::nullopt;
    request.acks = all_ ? -1 : 1;
    request.timeout_ms = static_cast<int32_t>(kTimeout.count());
    auto& topic = request.topic_data.emplace_back();
    topic.name = place_.first;
    auto& partition = topic.partition_data.emplace_back();
    partition.index = place_.second;
    partition.records = encode(batch);
    client_.call(broker, kProduceVersion, request, kPatience,
                 [this, which, broker](const Result<protocol::ProduceResponse>& response) {
                   if (!response) return answered(which, protocol::wire(ErrorCode::network_exception), -1, broker);
                   const auto& answer = response->responses.at(0).partition_responses.at(0);
                   answered(which, answer.error_code, answer.base_offset, broker);
                 });
  }
}

Bytes Producer::encode(const Batch& batch) const {
  const Timestamp now = cluster_.world().clock.wall_ms();
  protocol::RecordBatchBuilder builder;
  builder.producer(ProducerId{id_}, ProducerEpoch{0}, Sequence{batch.sequence});
  for (const Value& value : batch.values) {
    const std::string key = value.key(), name = value.to_string();
    const std::string due = cluster_.scope().has_queues ? value.due_header(now) : "";
    std::vector<protocol::RecordHeader> headers;
    if (value.deletes()) headers.push_back({.name = as_bytes(name), .value = {}});
    if (!due.empty()) headers.push_back({.name = as_bytes(Value::kDueHeader), .value = as_bytes(due)});
    builder.add(now, as_bytes(key), value.deletes() ? std::nullopt : std::optional(as_bytes(name)), headers);
  }
  return builder.build();
}

void Producer::answered(size_t which, int16_t error, int64_t offset, BrokerId broker) {
  Truth& truth = cluster_.truth();
  // The leader may have lost earlier batches of this producer.
  const bool is_another_history = truth.histories(place_) != known_in_;
  if (error == 0 && acked_ == which) {
    for (const Value& value : batches_[which].values) {
      const LeaderEpoch epoch = cluster_.epoch_of(place_, Offset{offset}, broker);
      // A deposed leader that has not heard of an unclean election acknowledges records that the new leader never gets.
      if (truth.is_given_up(place_, offset, epoch.value())) known_in_ = kNoHistory;
      // A producer that was told of lost records does not rely on earlier ones.
      if (all_ && truth.histories(place_) == sent_in_) {
        truth.acknowledged(place_, {offset, value.to_string(), epoch.value(), batches_[which].begun_ms});
      }
      ++offset;
    }
    served_ = batches_[which].begun;
    cluster_.world().trace.count(all_ ? "batches acknowledged by all" : "batches acknowledged by one");
    ++acked_;
  } else if (error == protocol::wire(ErrorCode::out_of_order_sequence_number) && all_ && refused_ &&
             !is_another_history) {
    // A real producer would begin a new epoch, and so duplicate batches that are not acknowledged yet.
    cluster_.world().trace.violation("what was sent behind a refused batch is refused like it",
                                     "broker " + std::to_string(broker.value()) + " refused a batch of producer " +
                                         std::to_string(number_) + " for " + to_string(place_) +
                                         " and then found sequence " + std::to_string(batches_[which].sequence) +
                                         " out of order");
  } else if (error == protocol::wire(ErrorCode::out_of_order_sequence_number) && !failed_ && acked_ == which) {
    if (!all_ || is_another_history || truth.may_be_forgotten(place_, batches_[which].values.front())) {
      lost_ = true;
    } else if (cluster_.leads_now(broker, place_)) {
      cluster_.world().trace.violation("the leader knows what it acknowledged",
                                       "broker " + std::to_string(broker.value()) + " leads " + to_string(place_) +
                                           " and finds sequence " + std::to_string(batches_[which].sequence) +
                                           " of producer " + std::to_string(number_) + " out of order");
    }
  }
  if (error != 0) {
    failed_ = true;
    last_error_ = error;
    refused_ = refused_ || is_passing(error);
    cluster_.world().trace.count("produce errors");
  }
  if (--in_flight_ == 0) flight_ended();
}

void Producer::flight_ended() {
  // With tiers, some producers repeat their batches for so long that only the bucket has them.
  const SimTopic& topic = cluster_.topic(place_.first);
  const bool repeats =
      cluster_.scope().has_tiers && topic.can_be_tiered() && topic.keeps_all() && all_ && number_ % 2 == 0;
  if (repeats && !lost_ && !cluster_.is_healed() && !cluster_.world().random.chance(40))
    return again(cluster_.within(100, 400));
  batches_.erase(batches_.begin(), batches_.begin() + static_cast<ptrdiff_t>(acked_));
  if (lost_) cluster_.world().trace.count("producers that the leader has forgotten");
  if (lost_ || (batches_.empty() && topic.has_many_producers)) {
    batches_.clear();
    id_ = -1;
    next_sequence_ = 0;
  }
  // Fewer records make up for the time that restore points and share groups take.
  const bool is_unshared = cluster_.queues() != nullptr && !cluster_.queues()->reads(place_);
  const bool is_behind = cluster_.world().clock.now() - served_ > milliseconds(200);
  const int64_t pause_max = cluster_.scope().has_backup || (is_unshared && !is_behind) ? 200 : 30;
  again(failed_ ? cluster_.within(10, 100) : cluster_.within(1, pause_max * cluster_.scope().leisure()));
}

// Members of "orders" come and go. In "audit", two processes use the same static member id.
Clients::Clients(Cluster& cluster)
    : cluster_(cluster),
      admin_(cluster.world(), "admin"),
      groups_{{"orders", {"paid", "plain"}}, {"audit", {"paid", "pair"}}},
      group_truth_(std::make_unique<GroupTruth>(cluster.world().trace)) {
  int64_t number = 0;
  for (const SimTopic& topic : cluster.topics()) {
    if (topic.is_internal()) continue;
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const Place place{topic.name, p};
      for (const bool all : {true, true, false}) {
        producers_.push_back(std::make_unique<Producer>(cluster, place, ++number, all));
        if (topic.has_many_producers) break;
      }
      readers_.push_back(std::make_unique<Reader>(cluster, place, "reader-" + std::to_string(readers_.size()),
                                                  kReadPauseMax * cluster.scope().leisure()));
      if (cluster.scope().has_tiers && topic.can_be_tiered())
        history_clients_.push_back(std::make_unique<HistoryClient>(cluster, place));
    }
  }
  const auto add = [this](const SimGroup& group, std::optional<GroupMember::Instance> instance) {
    members_.push_back(std::make_unique<GroupMember>(cluster_, *group_truth_, group, std::move(instance),
                                                     static_cast<int>(members_.size())));
  };
  for (int i = 0; i < 3; ++i) add(groups_[0], std::nullopt);
  for (const GroupMember::Instance& instance : {GroupMember::Instance{"a"}, {"a", true}, {"b"}}) {
    add(groups_[1], instance);
  }
  if (cluster.scope().has_remade_topics) passing_ = std::make_unique<PassingClient>(cluster);
  if (cluster.scope().has_transactions) ledger_ = std::make_unique<Ledger>(cluster);
  if (cluster.scope().has_consumer_protocol) crew_ = std::make_unique<Crew>(cluster);
}

Clients::~Clients() = default;

std::string Clients::unfinished_checks() const {
  std::string words;
  if (passing_ != nullptr && !passing_->is_content()) words += "topics that were made again:" + passing_->wrong();
  if (ledger_ != nullptr && !ledger_->is_content()) words += "transactions:" + ledger_->wrong();
  if (crew_ != nullptr) words += crew_->unfinished();
  for (const auto& client : history_clients_) words += client->unfinished();
  return words;
}

void Clients::start() { create_topics(); }

void Clients::create_topics() {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = static_cast<int32_t>(kTimeout.count());
  for (const SimTopic& topic : cluster_.topics()) {
    if (topic.is_internal()) continue;
    auto& asked = request.topics.emplace_back();
    asked.name = topic.name;
    asked.num_partitions = topic.partitions;
    asked.replication_factor = topic.replication;
    const auto set = [&asked](const std::string& name, const std::string& value) {
      asked.configs.push_back({.name = name, .value = value});
    };
    set("min.insync.replicas", std::to_string(topic.min_insync));
    set("segment.ms", "1500");
    if (topic.elects_uncleanly) set("unclean.leader.election.enable", "true");
    if (topic.is_tiered_later) set("remote.storage.enable", "false");
    if (topic.flushed) set("flush.messages", "1");
    if (topic.retention_bytes >= 0) set("retention.bytes", std::to_string(topic.retention_bytes));
    if (topic.retention_ms >= 0) set("retention.ms", std::to_string(topic.retention_ms));
    if (topic.is_compacted) {
      set("cleanup.policy", "compact");
      set("min.cleanable.dirty.ratio", "0.1");
      set("delete.retention.ms", topic.keeps_tombstones ? "2592000000" : "2000");
    }
  }
  admin_.call(cluster_.any_node().id(), kCreateTopicsVersion, request, kPatience,
              [this](const Result<protocol::CreateTopicsResponse>& response) {
                bool made = response && !response->topics.empty();
                if (response) {
                  for (const auto& topic : response->topics) {
                    made = made && (topic.error_code == 0 ||
                                    topic.error_code == protocol::wire(ErrorCode::topic_already_exists));
                  }
                }
                if (made) return find_a_coordinator();
                cluster_.world().timers->run_after(milliseconds(100), [this] { create_topics(); });
              });
}

// The first request creates the topic for group offsets. It gets as many replicas as there are brokers at that time.
void Clients::find_a_coordinator() {
  protocol::FindCoordinatorRequest request;
  request.key = "any group";
  admin_.call(cluster_.any_node().id(), kFindCoordinatorVersion, request, kPatience,
              [this](const Result<protocol::FindCoordinatorResponse>& response) {
                if (response && response->error_code == 0) return begin();
                cluster_.world().timers->run_after(milliseconds(100), [this] { find_a_coordinator(); });
              });
}

void Clients::begin() {
  has_topics_ = true;
  cluster_.world().trace.line("the topics are there");
  for (const auto& producer : producers_) producer->start();
  for (const auto& reader : readers_) reader->start(0);
  for (const auto& client : history_clients_) client->start();
  for (const auto& member : members_) member->start();
  for (const SimGroup& group : groups_) {
    for (const auto& node : cluster_.nodes()) {
      watchers_.push_back(std::make_unique<OffsetsWatcher>(cluster_, *group_truth_, group, node->id()));
      watchers_.back()->start();
    }
  }
  if (passing_) passing_->start();
  if (ledger_) ledger_->start();
  if (crew_) crew_->start();
}

bool Clients::are_done() const {
  for (const auto& producer : producers_) {
    if (!producer->is_done()) return false;
  }
  return true;
}

std::string Clients::who_lacks(const Place& place, Offset below) const {
  for (const auto& reader : readers_) {
    if (reader->place() == place && reader->position() < below.value()) {
      return "a reader is at " + std::to_string(reader->position());
    }
  }
  for (const SimGroup& group : groups_) {
    const bool reads = std::count(group.topics.begin(), group.topics.end(), place.first) != 0;
    const bool has_all = !reads || std::any_of(members_.begin(), members_.end(), [&](const auto& member) {
      return member->group() == group.name && member->has_committed(place, below);
    });
    if (has_all) continue;
    std::string words = "group " + group.name + " has not committed all:";
    for (const auto& member : members_) {
      if (member->group() == group.name) words += " " + member->describe(place);
    }
    return words;
  }
  return {};
}

std::vector<std::string> Clients::waiting_since(TimePoint time) const {
  std::vector<std::string> waiting = cluster_.faults().led_without_log();
  for (const auto& producer : producers_) {
    const Place& place = producer->place();
    const bool must_go_on = cluster_.topic(place.first).survives_one() || cluster_.faults().moves_alone(place);
    if (producer->is_served_since(time) || !must_go_on) continue;
    waiting.push_back(to_string(place) + " (error " + std::to_string(producer->last_error()) + ")");
  }
  for (const SimGroup& group : groups_) {
    const bool is_served = std::any_of(members_.begin(), members_.end(), [&](const auto& member) {
      return member->group() == group.name && member->served() > time;
    });
    if (!is_served) waiting.push_back("group " + group.name);
  }
  return waiting;
}

void Clients::compare_newest() const {
  for (const auto& reader : readers_) {
    const SimTopic& topic = cluster_.topic(reader->place().first);
    // A reader that was behind may have missed a tombstone.
    const auto deleted = topic.keeps_tombstones ? Truth::Deleted::stays : Truth::Deleted::may_be_old;
    if (topic.is_compacted) cluster_.truth().expect_newest_in(reader->place(), reader->newest(), deleted, "a reader");
  }
}

void Clients::given_up(const Place& place, int64_t from) {
  for (const auto& reader : readers_) {
    if (reader->place() == place) reader->given_up(from);
  }
  for (const auto& client : history_clients_) {
    if (client->reader().place() == place) client->reader().given_up(from);
  }
  for (const auto& member : members_) member->given_up(place, from);
  if (place.first != metadata::kOffsetsTopic) return;
  for (const SimGroup& group : groups_) {
    const int32_t partitions = cluster_.topic(place.first).partitions;
    if (protocol::coordinator_partition(group.name, partitions) == place.second) group_truth_->given_up(group.name);
  }
}

void Clients::lose(BrokerId broker, bool silently) {
  admin_.lose(broker, silently);
  for (const auto& producer : producers_) producer->lose(broker, silently);
  for (const auto& reader : readers_) reader->lose(broker, silently);
  for (const auto& client : history_clients_) client->lose(broker, silently);
  for (const auto& member : members_) member->lose(broker, silently);
  for (const auto& watcher : watchers_) watcher->lose(broker, silently);
  if (passing_) passing_->lose(broker, silently);
  if (ledger_) ledger_->lose(broker, silently);
  if (crew_) crew_->lose(broker, silently);
}

}  // namespace millrace::sim
