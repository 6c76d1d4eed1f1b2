#include "tests/sim/queues/share_session.h"

#include "tests/sim/backup/contents.h"
#include "tests/sim/cluster.h"

#include "broker/protocol/messages/share_acknowledge.h"

namespace millrace::sim {
namespace {

using protocol::ErrorCode;

constexpr int16_t kShareVersion = 2;
constexpr int32_t kClosingEpoch = -1;
constexpr int16_t kNoAnswer = protocol::wire(ErrorCode::network_exception);
constexpr const char* kAnswerCounters[] = {"queues: gaps", "queues: acceptances", "queues: releases",
                                           "queues: rejections", "queues: renewals"};

// A range has one type for each offset, or a single type if they are all equal.
template <class Batch>
void encode_answers(const std::vector<Delivery>& deliveries, std::vector<Batch>& batches) {
  for (const Delivery& delivery : deliveries) {
    if (batches.empty() || batches.back().last_offset + 1 != delivery.offset)
      batches.emplace_back().first_offset = delivery.offset;
    batches.back().last_offset = delivery.offset;
    batches.back().acknowledge_types.push_back(static_cast<int8_t>(delivery.answer));
  }
  for (Batch& batch : batches) {
    auto& types = batch.acknowledge_types;
    if (types.count(types[0]) == types.size()) types = {types[0]};
  }
}

// Returns, for example, " 7:AAR 12:J", with the letters G(ap), A(ccept), R(elease), (re)J(ect) and (re)N(ew).
std::string describe_answers(const std::vector<Delivery>& deliveries) {
  std::string words;
  int64_t next = -1;
  for (const Delivery& delivery : deliveries) {
    if (delivery.offset != next) words += " " + std::to_string(delivery.offset) + ":";
    words += "GARJN"[static_cast<size_t>(delivery.answer)];
    next = delivery.offset + 1;
  }
  return words;
}

}  // namespace

ShareSession::ShareSession(Cluster& cluster, Queue& queue, ShareProcess& process, BrokerId broker)
    : cluster_(cluster),
      queue_(queue),
      process_(process),
      broker_(broker),
      client_(cluster.world(), queue.config.group) {}

void ShareSession::trace(const std::string& what) {
  cluster_.world().trace.line(member_ + " at broker " + std::to_string(broker_.value()) + " " + what);
}

void ShareSession::again(Duration after) {
  cluster_.world().timers->run_after(after, [this] { step(); });
}

std::set<Place> ShareSession::assigned() const {
  std::set<Place> places;
  for (const auto& [place, leader] : process_.leaders) {
    if (leader == broker_) places.insert(place);
  }
  return places;
}

void ShareSession::step() {
  auto& random = cluster_.world().random;
  if (epoch_ != 0 && member_ != process_.member) {
    epoch_ = kClosingEpoch;
    if (random.chance(2)) process_held();
    return acknowledge(false);
  }
  member_ = process_.member;
  limits_records_ = process_.limits_records;
  if (places_.empty() && held_.empty() && assigned().empty()) return again(cluster_.within(30, 100));
  has_renewed_ = process_held();
  if (!sent_.empty() && random.chance(3)) return acknowledge(has_renewed_);
  fetch(has_renewed_);
}

AcknowledgeType ShareSession::process(const Place& place, int64_t offset) {
  auto& random = cluster_.world().random;
  if (queue_.partitions.at(place).is_stuck(offset) || random.chance(300)) return AcknowledgeType::renew;
  const bool always_fails = offset % 307 == 20;
  if (always_fails || random.chance(60)) return AcknowledgeType::release;
  return random.chance(150) ? AcknowledgeType::reject : AcknowledgeType::accept;
}

bool ShareSession::process_held() {
  bool renews = false;
  for (auto& [place, deliveries] : std::exchange(held_, {})) {
    for (auto& [offset, delivery] : deliveries) {
      if (delivery.answer != AcknowledgeType::gap) delivery.answer = process(place, offset);
      if (delivery.answer == AcknowledgeType::renew) {
        held_[place][offset] = delivery;
        if (has_renewed_ || epoch_ == kClosingEpoch) continue;  // A request that renews fetches nothing.
        renews = true;
      }
      sent_[place].push_back(delivery);
    }
  }
  return renews;
}

template <class Request>
Request ShareSession::begin(const std::set<Place>& added, bool renews) {
  Request request;
  request.group_id = queue_.config.group;
  request.member_id = member_;
  request.share_session_epoch = epoch_;
  request.is_renew_ack = renews;
  for (auto& [place, checks] : queue_.partitions) {
    const auto answers = sent_.find(place);
    if (answers == sent_.end() && !added.contains(place)) continue;
    const Uuid& id = cluster_.image().find_topic(place.first)->id;
    if (request.topics.empty() || request.topics.back().topic_id != id) request.topics.emplace_back().topic_id = id;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = place.second;
    if (answers == sent_.end()) continue;
    encode_answers(answers->second, partition.acknowledgement_batches);
    checks.acknowledging(answers->second);
    trace("answers " + to_string(place) + describe_answers(answers->second));
  }
  request_ = queue_.state.begin(broker_);
  return request;
}

void ShareSession::acknowledge(bool renews) {
  const auto request = begin<protocol::ShareAcknowledgeRequest>({}, renews);
  client_.call(broker_, kShareVersion, request, kPatience, [this](const auto& response) {
    if (!response || response->error_code != 0) return fail(response ? response->error_code : kNoAnswer);
    for (const auto& topic : response->responses) {
      for (const auto& answer : topic.partitions)
        acknowledged({cluster_.image().find_topic(topic.topic_id)->name, answer.partition_index}, answer.error_code);
    }
    succeed(false);
  });
}

void ShareSession::fetch(bool renews) {
  auto& random = cluster_.world().random;
  std::set<Place> former = std::exchange(places_, assigned()), added = places_;
  for (const Place& place : former) added.erase(place);
  auto request = begin<protocol::ShareFetchRequest>(added, renews);
  for (const auto& [place, answers] : sent_) former.insert(place);
  for (const Place& place : former) {
    if (!places_.contains(place))
      request.forgotten_topics_data.push_back({cluster_.image().find_topic(place.first)->id, {place.second}});
  }
  request.share_acquire_mode = limits_records_ ? 1 : 0;
  request.max_bytes = 0;
  if (!renews) {
    request.max_wait_ms = 200;
    request.min_bytes = 1;
    request.max_bytes = random.chance(4) ? 1 + static_cast<int32_t>(random.below(2000)) : 1 << 20;
    request.batch_size = request.max_records = random.chance(4) ? 1 + static_cast<int32_t>(random.below(20)) : 500;
  }
  for (const Place& place : places_) queue_.partitions.at(place).fetch_begun();
  client_.call(broker_, kShareVersion, request, kPatience,
               [this, places = places_, records_max = request.max_records](const auto& response) {
                 for (const Place& place : places) {
                   QueueChecks& checks = queue_.partitions.at(place);
                   if (response) checks.fetch_answered(request_);
                   if (!response) checks.fetch_failed(request_, response.error().code != Errc::connection_refused);
                 }
                 if (!response || response->error_code != 0) return fail(response ? response->error_code : kNoAnswer);
                 fetched(*response, records_max);
               });
}

void ShareSession::fetched(const protocol::ShareFetchResponse& response, int32_t records_max) {
  size_t records = 0;
  bool has_errors = false;
  for (const auto& topic : response.responses) {
    for (const Answer& answer : topic.partitions) {
      const Place place{cluster_.image().find_topic(topic.topic_id)->name, answer.partition_index};
      acknowledged(place, answer.acknowledge_error_code);
      if (answer.error_code != 0) {
        has_errors = true;
        check_error(place, answer.error_code);
      } else if (!answer.acquired_records.empty()) {
        records += take(place, answer);
      }
    }
  }
  if ((limits_records_ || records_max == 0) && records > static_cast<size_t>(records_max))
    cluster_.world().trace.violation("a fetch keeps its record limit", member_ + " got " + std::to_string(records));
  cluster_.world().trace.count("queues: deliveries", records);
  succeed(has_errors && records == 0);
}

size_t ShareSession::take(const Place& place, const Answer& answer) {
  QueueChecks& checks = queue_.partitions.at(place);
  checks.log().look();
  std::map<int64_t, Delivery> acquired;
  std::string words = "gets " + to_string(place);
  for (const auto& range : answer.acquired_records) {
    if (!acquired.empty() && range.first_offset <= acquired.rbegin()->first)
      checks.violation("acquired ranges and records ascend", range.first_offset, "begins a range");
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset)
      acquired[offset] = {.offset = offset, .count = range.delivery_count};
    words += " " + std::to_string(range.first_offset) + "-" + std::to_string(range.last_offset) + "#" +
             std::to_string(range.delivery_count);
  }
  trace(words);
  size_t taken = 0;
  int64_t last = -1;
  for (const auto& [header, batch] : whole_batches(answer.records.is_bytes() ? answer.records.bytes() : Bytes())) {
    if (header.has(protocol::kControlBit) || header.record_count == 0) continue;
    const auto records = protocol::read_batch(batch);
    if (!records) {  // The Java client would reject the records.
      checks.violation("a queue delivers the log's records", header.base_offset.value(), "is damaged");
      break;
    }
    for (const protocol::Record& record : *records) {
      const auto found = acquired.find(record.offset.value());
      if (found == acquired.end()) continue;
      if (std::exchange(last, found->first) >= found->first)
        checks.violation("acquired ranges and records ascend", last, "comes too late");
      found->second.epoch = header.leader_epoch.value();
      found->second.answer = AcknowledgeType::accept;
      checks.delivered(request_, found->second, record);
      ++taken;
    }
  }
  for (const auto& [offset, delivery] : acquired) held_[place][offset] = delivery;
  return taken;
}

void ShareSession::acknowledged(const Place& place, int16_t error) {
  const auto answers = sent_.extract(place);
  if (!answers) return;
  queue_.partitions.at(place).acknowledged(request_, answers.mapped(), static_cast<ErrorCode>(error));
  if (error != 0) {
    trace("cannot acknowledge " + to_string(place) + ": error " + std::to_string(error));
    cluster_.world().trace.count("queues: acknowledgements with error " + std::to_string(error));
    held_.erase(place);
    return;
  }
  for (const Delivery& delivery : answers.mapped())
    cluster_.world().trace.count(kAnswerCounters[static_cast<size_t>(delivery.answer)]);
}

void ShareSession::check_error(const Place& place, int16_t error) {
  trace("cannot fetch " + to_string(place) + ": error " + std::to_string(error));
  switch (static_cast<ErrorCode>(error)) {
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::not_leader_or_follower:
    case ErrorCode::replica_not_available:
    case ErrorCode::kafka_storage_error:
    case ErrorCode::fenced_leader_epoch:
    case ErrorCode::offset_not_available:
    case ErrorCode::unknown_topic_id:
    case ErrorCode::inconsistent_topic_id:
      if (process_.leaders.contains(place)) process_.leaders[place] = cluster_.broker_for(place);
      break;
    case ErrorCode::unknown_leader_epoch:
    case ErrorCode::unknown_server_error:
      break;
    default:
      cluster_.world().trace.violation("share consumers get no fatal error", member_ + " in " + to_string(place));
  }
}

void ShareSession::succeed(bool has_errors) {
  World& world = cluster_.world();
  if (!sent_.empty()) world.trace.violation("each acknowledgement is answered", member_);
  if (epoch_++ == kClosingEpoch) {
    trace("has closed its session");
    reset();
  }
  if (has_errors) return again(cluster_.within(50, 150));
  if (held_.empty() || cluster_.is_draining()) return again(cluster_.within(1, 5));
  if (cluster_.is_healed() || !world.random.chance(80)) return again(cluster_.within(1, 80));
  world.trace.count("queues: members that stalled with locks");
  again(cluster_.within(500, 3000));
}

void ShareSession::fail(int16_t error) {
  if (epoch_ != 0 || error != kNoAnswer) trace("loses its session: error " + std::to_string(error));
  if (error != kNoAnswer && error != protocol::wire(ErrorCode::share_session_not_found) &&
      error != protocol::wire(ErrorCode::invalid_share_session_epoch)) {
    cluster_.world().trace.violation("share consumers get no fatal error", member_);
  }
  for (const Place& place : assigned()) process_.leaders[place] = cluster_.broker_for(place);
  reset();
  again(cluster_.within(50, 150));
}

void ShareSession::abandon(bool silently) {
  if (!held_.empty()) cluster_.world().trace.count("queues: members that ended with locks");
  client_.lose(broker_, silently);
  client_.hang_up();
  reset();
}

void ShareSession::reset() {
  epoch_ = 0;
  places_.clear();
  held_.clear();
  sent_.clear();
}

}  // namespace millrace::sim
