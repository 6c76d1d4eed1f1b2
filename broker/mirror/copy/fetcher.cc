// Fetcher: its requests.
#include "broker/mirror/copy/fetcher.h"

#include <algorithm>

#include "broker/protocol/messages/offset_for_leader_epoch.h"

namespace millrace::mirror {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// Of all fetchers of a mirror. A source keeps a response in memory if its records come from tiered storage.
constexpr size_t kResponsesBytesMax = 192 << 20;
constexpr Duration kFetchWait = milliseconds(500);
constexpr Duration kStarvedPause = std::chrono::seconds(30);  // before larger responses are tried again
constexpr int16_t kFetchByName = 12;

int32_t in_ms(Duration time) { return static_cast<int32_t>(time / milliseconds(1)); }

// The pause between requests while few records arrive. The source's work for a request grows with its partitions.
Duration linger_for(size_t partitions) {
  return std::min<Duration>(milliseconds(5) + microseconds(40) * static_cast<int64_t>(partitions), milliseconds(40));
}

}  // namespace

void Pace::charge(size_t received, TimePoint now) {
  if (bytes_per_second == 0) return;
  const auto owed = microseconds(static_cast<int64_t>(received) * 1'000'000 / bytes_per_second);
  next_at = std::max(next_at, now - milliseconds(250)) + owed;
}

Fetcher::Fetcher(const Context& context, Pace& pace, std::string mirror, BrokerId broker, io::Endpoint address,
                 AccessPointer access, bool has_no_gaps)
    : context_(context),
      pace_(pace),
      mirror_(std::move(mirror)),
      broker_(broker),
      address_(std::move(address)),
      has_no_gaps_(has_no_gaps),
      source_(context),
      replica_waits_(milliseconds(1), kFetchWait) {
  source_.use(std::move(access));
  source_.set_brokers({{broker_, address_}});
  ++pace_.fetchers;
}

Fetcher::~Fetcher() {
  --pace_.fetchers;
  hold_large_batch(0);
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
  const bool has_backlog = received >= kResponseBytesFirst / 2;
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
  const size_t bytes =
      std::min({wanted_bytes_, bytes_max_, std::max(kResponsesBytesMax / pace_.fetchers, kResponseBytesMin)});
  if (pace_.bytes_per_second == 0) return bytes;
  const size_t of_a_quarter_second = static_cast<size_t>(pace_.bytes_per_second) / 4 / pace_.fetchers;
  return std::clamp<size_t>(of_a_quarter_second, 1, bytes);
}

// The connection is silent for a round trip before each response, so the transfer should take many times as long. It
// must not take longer than necessary, because the other partitions wait for the next request.
void Fetcher::adapt(size_t asked, size_t received, Duration silence, Duration transfer) {
  const Duration ideal = std::clamp<Duration>(12 * silence, milliseconds(50), std::chrono::seconds(2));
  if (received < asked / 2 && transfer < ideal) return;  // the source had no more
  const size_t fitting = received * static_cast<size_t>(in_ms(ideal)) / static_cast<size_t>(in_ms(transfer) + 1);
  // From a source that is close, large responses would only wait in the kernel's buffers.
  const size_t useful = kResponseBytesFirst * static_cast<size_t>(in_ms(pace_.round_trip) + 1);
  wanted_bytes_ = std::clamp(std::min({fitting, useful, 8 * asked}), kResponseBytesMin, kResponseBytesMax);
}

Task<Result<size_t>> Fetcher::fetch(const Round& round, Duration wait) {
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
      request.topics.push_back(
          {.topic = one.topic, .topic_id = member.copy->source_id(), .partitions = {}, .expected_name = one.topic});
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
  FetchStream stream(*connection, version);
  const TimePoint sent_at = context_.clock->now();
  CO_TRY_ASSIGN(const protocol::FetchResponse response, co_await stream.open(request));
  CO_TRY(check_code(response.error_code, "the source"));
  answered_at_ = context_.clock->now();
  CO_TRY_ASSIGN(const size_t received, co_await take_response(round, stream, response.throttle_time_ms != 0));
  const TimePoint now = context_.clock->now();
  if (std::exchange(was_starved_, false)) {
    bytes_max_ = std::max(asked / 2, kResponseBytesMin);
    starved_at_ = now;
  } else {
    adapt(asked, received, answered_at_ - sent_at, now - answered_at_);
  }
  if (now - starved_at_ > kStarvedPause && bytes_max_ < kResponseBytesMax) {
    bytes_max_ *= 2;
    starved_at_ = now;
  }
  answered_at_ = now;
  pace_.charge(received, now);
  co_return received;
}

}  // namespace millrace::mirror
