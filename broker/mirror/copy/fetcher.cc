#include "broker/mirror/copy/fetcher.h"

#include <algorithm>

#include "broker/protocol/messages/offset_for_leader_epoch.h"

namespace millrace::mirror {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr size_t kResponsesBytesMax = 24 << 20;  // of all fetchers of a mirror
constexpr size_t kResponseBytesMin = 64 << 10, kResponseBytesUsual = 1 << 20, kResponseBytesMax = 16 << 20;
constexpr size_t kLargeBatchBytesMax = 100 << 20;  // Kafka's limit for a request
constexpr Duration kFetchWait = milliseconds(500);
constexpr int16_t kFetchByName = 12;

int32_t in_ms(Duration time) { return static_cast<int32_t>(time / milliseconds(1)); }

// The pause between requests while few records arrive. The source's work for a request grows with its partitions.
Duration linger_for(size_t partitions) {
  return std::min<Duration>(milliseconds(5) + microseconds(40) * static_cast<int64_t>(partitions), milliseconds(40));
}

}  // namespace

Fetcher::Fetcher(const Context& context, Pace& pace, std::string mirror, BrokerId broker, io::Endpoint address,
                 AccessPointer access, bool has_no_gaps)
    : context_(context),
      pace_(pace),
      mirror_(std::move(mirror)),
      broker_(broker),
      address_(std::move(address)),
      has_no_gaps_(has_no_gaps),
      source_(context),
      wanted_bytes_(pace.first_bytes),
      replica_waits_(milliseconds(1), kFetchWait) {
  source_.use(std::move(access));
  source_.set_brokers({{broker_, address_}});
  ++pace_.fetchers;
}

Fetcher::~Fetcher() {
  --pace_.fetchers;
  if (expects_large_batch_) pace_.expects_large_batch = false;
  for (const Member& member : members_) {
    if (member.is_here()) member.copy->retry(Halt::none, "", {});
  }
}

void Fetcher::add(std::shared_ptr<PartitionCopy> copy) {
  const uint64_t ticket = copy->ticket();
  members_.push_back({std::move(copy), ticket});
  if (running_.running() == 0) running_.add(run());
}

Task<Done> Fetcher::run() {
  co_await context_.sleep({});  // more partitions are about to be added
  while (true) {
    std::erase_if(members_, [](const Member& member) { return !member.is_here(); });
    if (members_.empty()) co_return {};
    const Status done = co_await run_round();
    for (const Member& member : members_) {
      if (!done && member.is_here()) member.copy->fail(done.error());
    }
  }
}

Task<Done> Fetcher::wait_for_rate() {
  while (pace_.bytes_per_second != 0 && pace_.next_at > context_.clock->now()) {
    pace_.was_limited = true;
    co_await context_.sleep(std::min(pace_.next_at - context_.clock->now(), kFetchWait));
    for (const Member& member : members_) member.copy->keep_waiting();
  }
  co_return {};
}

Fetcher::Round Fetcher::prepare() {
  Round round;
  std::stable_sort(members_.begin(), members_.end(),
                   [](const auto& a, const auto& b) { return a.served_in < b.served_in; });
  for (const Member& member : members_) {
    if (!member.is_here()) continue;
    const std::optional<replication::CopyState> state = member.copy->prepare();
    round.waits_for_replicas = round.waits_for_replicas || member.copy->waits_for_replicas();
    if (!state) continue;
    round.batch_bytes_max = std::max(round.batch_bytes_max, state->batch_bytes_max);
    const bool is_checked = member.copy->phase() == PartitionCopy::Phase::fetching;
    (is_checked ? round.fetched : round.checked).push_back(member);
    if (!is_checked)
      round.last_epochs.push_back(state->offsets.log_start < state->offsets.log_end ? state->last_epoch
                                                                                    : kNoLeaderEpoch);
  }
  return round;
}

Task<Status> Fetcher::run_round() {
  // A topic that is fetched by name may have been created again during a pause.
  constexpr Duration kUnwatchedMax = std::chrono::seconds(3);
  co_await wait_for_rate();
  const TimePoint began = context_.clock->now();
  Round round = prepare();
  if (!round.checked.empty()) {
    CO_TRY(co_await check(round));
    round = prepare();
  } else if (!has_topic_ids_ && !round.fetched.empty() && began - answered_at_ > kUnwatchedMax) {
    co_return Errc::not_leader;
  }
  if (!round.waits_for_replicas) replica_waits_.reset();
  const Duration wait = round.waits_for_replicas ? replica_waits_.next() : kFetchWait;
  if (round.fetched.empty()) {
    co_await context_.sleep(wait);
    co_return ok();
  }
  CO_TRY_ASSIGN(const size_t received, co_await fetch(round, wait));
  if (received >= kResponseBytesMin) replica_waits_.reset();
  // Even without a pause, other tasks get their turn.
  const bool has_backlog = received >= kResponseBytesUsual / 2;
  co_await context_.sleep(has_backlog ? Duration() : began + linger_for(members_.size()) - context_.clock->now());
  co_return ok();
}

Task<Status> Fetcher::check(const Round& round) {
  std::vector<SourcePartition> partitions;
  protocol::OffsetForLeaderEpochRequest request;
  request.replica_id = -1;
  std::map<std::string, size_t> topics;
  for (size_t i = 0; i < round.checked.size(); ++i) {
    const SourcePartition& one = partitions.emplace_back(round.checked[i].copy->at_source());
    if (round.last_epochs[i] == kNoLeaderEpoch || one.leader_epoch == kNoLeaderEpoch) continue;
    const auto place = topics.try_emplace(one.topic, request.topics.size());
    if (place.second) request.topics.emplace_back().topic = one.topic;
    request.topics[place.first->second].partitions.push_back(
        {one.index.value(), one.leader_epoch.value(), round.last_epochs[i].value()});
  }
  CO_TRY_ASSIGN(const std::vector<Offset> starts, co_await source_.offsets(broker_, partitions, Bound::start));
  CO_TRY_ASSIGN(const std::vector<Offset> ends, co_await source_.offsets(broker_, partitions, Bound::end));
  std::map<std::pair<std::string, int32_t>, storage::EpochEndOffset> epoch_ends;
  if (!request.topics.empty()) {
    CO_TRY_ASSIGN(const protocol::OffsetForLeaderEpochResponse response, co_await source_.call(broker_, request));
    for (const auto& topic : response.topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code == 0)
          epoch_ends[{topic.topic, one.partition}] = {LeaderEpoch{one.leader_epoch}, Offset{one.end_offset}};
      }
    }
  }
  answered_at_ = context_.clock->now();
  for (size_t i = 0; i < partitions.size(); ++i) {
    if (!round.checked[i].is_here()) continue;
    PartitionCopy::Bounds bounds{starts[i], ends[i], std::nullopt};
    const auto told = epoch_ends.find({partitions[i].topic, partitions[i].index.value()});
    if (told != epoch_ends.end()) bounds.of_last_epoch = told->second;
    const bool was_asked = round.last_epochs[i] != kNoLeaderEpoch && partitions[i].leader_epoch != kNoLeaderEpoch;
    if (bounds.start == kNoOffset || bounds.end < bounds.start || (was_asked && !bounds.of_last_epoch)) {
      round.checked[i].copy->retry(Halt::none, "its leader at the source does not tell its offsets", milliseconds(200));
    } else {
      round.checked[i].copy->check(bounds);
    }
  }
  co_return ok();
}

size_t Fetcher::response_bytes() const {
  const size_t bytes = std::min(wanted_bytes_, std::max(kResponsesBytesMax / pace_.fetchers, kResponseBytesMin));
  if (pace_.bytes_per_second == 0) return bytes;
  const size_t of_a_quarter_second = static_cast<size_t>(pace_.bytes_per_second) / 4 / pace_.fetchers;
  return std::clamp<size_t>(of_a_quarter_second, 1, bytes);
}

// Small responses stay in the processor's cache. A distant source needs large ones, because a round trip precedes each.
void Fetcher::adapt(size_t asked, size_t received, Duration took) {
  if (took > std::chrono::seconds(2)) {
    wanted_bytes_ = std::max(asked / 2, kResponseBytesMin);
  } else if (received >= asked / 2 && took < std::chrono::seconds(1)) {
    const bool is_distant = took > milliseconds(30) || asked < kResponseBytesUsual;
    wanted_bytes_ = is_distant ? std::min(2 * asked, kResponseBytesMax) : std::max(asked / 2, kResponseBytesUsual);
  }
}

Task<Result<size_t>> Fetcher::fetch(const Round& round, Duration wait) {
  constexpr size_t kBytesOfPartition = 512;  // in a response, besides its records
  CO_TRY_ASSIGN(kafka_client::AsyncConnection* const connection, co_await source_.connect(broker_));
  const size_t asked = response_bytes();
  protocol::FetchRequest request;
  request.max_wait_ms = in_ms(wait);
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(asked);
  int16_t version_max = protocol::FetchRequest::kMaxVersion;
  for (const Member& member : round.fetched) {
    const SourcePartition& one = member.copy->at_source();
    if (member.copy->source_id().is_zero()) version_max = kFetchByName;
    if (request.topics.empty() || request.topics.back().topic != one.topic)
      request.topics.push_back({.topic = one.topic, .topic_id = member.copy->source_id(), .partitions = {}});
    auto& to = request.topics.back().partitions.emplace_back();
    to.partition = one.index.value();
    to.current_leader_epoch = one.leader_epoch.value();
    to.fetch_offset = member.copy->fetch_offset().value();
    to.partition_max_bytes = request.max_bytes;
  }
  CO_TRY_ASSIGN(
      const int16_t version,
      connection->codec().version_for(protocol::ApiKey::fetch, {protocol::FetchRequest::kMinVersion, version_max}));
  has_topic_ids_ = version > kFetchByName;
  const size_t batch_bytes =
      std::clamp(static_cast<size_t>(round.batch_bytes_max), kResponseBytesUsual, kResponseBytesMax);
  connection->limit_replies((expects_large_batch_ ? kLargeBatchBytesMax : batch_bytes) + asked +
                            kBytesOfPartition * round.fetched.size());
  const TimePoint sent_at = context_.clock->now();
  const Result<protocol::FetchResponse> response = co_await connection->call(request, version, wait);
  const TimePoint now = context_.clock->now();
  const bool had_room = std::exchange(expects_large_batch_, false);
  if (had_room) pace_.expects_large_batch = false;
  if (!response && response.error().code == Errc::malformed && !had_room && !pace_.expects_large_batch) {
    expects_large_batch_ = pace_.expects_large_batch = true;  // max.message.bytes may have been larger once
    co_return size_t{0};
  }
  if (!response && response.error().code == Errc::timed_out) pace_.first_bytes = std::max(asked / 8, kResponseBytesMin);
  if (!response) co_return response.error();
  CO_TRY(check_code(response->error_code, "the source"));
  answered_at_ = now;
  const size_t received = take(round, *response, has_topic_ids_);
  adapt(asked, received, now - sent_at);
  pace_.bytes += received;
  if (pace_.bytes_per_second != 0) {
    const auto owed = microseconds(static_cast<int64_t>(received) * 1'000'000 / pace_.bytes_per_second);
    pace_.next_at = std::max(pace_.next_at, now - milliseconds(250)) + owed;
  }
  co_return received;
}

size_t Fetcher::take(const Round& round, const protocol::FetchResponse& response, bool by_id) {
  const metadata::ImagePointer image = context_.image();
  const Mirror* const mirror = find_mirror(*image, mirror_);
  if (mirror == nullptr || mirror->is_paused) return 0;
  using Key = std::tuple<Uuid, std::string_view, int32_t>;
  std::map<Key, const protocol::FetchResponse::PartitionData*> answers;
  for (const auto& topic : response.responses) {
    for (const auto& one : topic.partitions) answers[{topic.topic_id, topic.topic, one.partition_index}] = &one;
  }
  size_t received = 0;
  // Only the first partition that is behind is sure to get a batch (KIP-74). Its read from Kafka's tiered storage can
  // use up the response's size, and still return nothing.
  bool is_first = true;
  std::set<const PartitionCopy*> served;
  for (const Member& member : round.fetched) {
    const SourcePartition& one = member.copy->at_source();
    const auto answer = answers.find(by_id ? Key{member.copy->source_id(), "", one.index.value()}
                                           : Key{Uuid(), one.topic, one.index.value()});
    if (answer == answers.end()) continue;  // a quota empties the response
    const protocol::FetchResponse::PartitionData& data = *answer->second;
    const bool is_behind = data.error_code != 0 || member.copy->fetch_offset() < Offset{data.high_watermark};
    if (member.is_here()) member.copy->take(data, is_first && response.throttle_time_ms == 0 && !has_no_gaps_);
    received += data.records.size();
    if (data.records.size() != 0 || (is_first && is_behind)) served.insert(member.copy.get());
    is_first = is_first && !is_behind && data.records.size() == 0;
  }
  for (Member& member : members_) {
    if (served.contains(member.copy.get())) member.served_in = round_ + 1;
  }
  ++round_;
  return received;
}

}  // namespace millrace::mirror
