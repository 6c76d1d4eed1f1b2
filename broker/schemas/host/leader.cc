#include "broker/schemas/host/leader.h"

#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/recovery.h"
#include "broker/protocol/api_key.h"
#include "broker/protocol/record_batch.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/schemas/api/call.h"
#include "broker/schemas/host/takeover.h"
#include "broker/server/purgatory.h"

namespace millrace::schemas {
namespace {

constexpr size_t kChunkBytes = size_t{1} << 20;
constexpr Duration kCommitTimeout = std::chrono::seconds(8);
constexpr Duration kMarkerPause = std::chrono::milliseconds(50);  // limits the records that unknown IDs cause
constexpr Duration kMarkerBurst = 200 * kMarkerPause;
constexpr Duration kDoubtedFor = std::chrono::minutes(1);
constexpr Duration kCompleteEvery = std::chrono::seconds(1);

Offset end_of_batches(const Bytes& batches, Offset end) {
  for (size_t at = 0; batches.size() - at >= protocol::kBatchHeaderBytes;) {
    const protocol::BatchHeader header = protocol::BatchHeader::decode(batches.data() + at);
    if (!header.is_plausible() || header.total_bytes() > batches.size() - at) break;
    end = header.next_offset();
    at += header.total_bytes();
  }
  return end;
}

security::Access access_of(const server::Services& services, const Forwarded& forwarded) {
  const server::ConnectionInfo connection{
      .peer = {forwarded.host, 0}, .listener = forwarded.listener, .principal = forwarded.principal};
  return {services,
          {.api = protocol::ApiKey::call_registry,
           .client_id = std::make_shared<const std::string>(forwarded.client_id),
           .connection = std::make_shared<const server::ConnectionInfo>(connection)}};
}

Outcome failed_write(const Error& error) {
  if (error.code == Errc::outcome_unknown)
    return {refusal(Code::timeout, "The change is not committed yet, and may still take effect: " + error.context)};
  if (error.code == Errc::message_too_large)
    return {refusal(Code::not_permitted, "The change is too large. Delete some versions one by one first.")};
  return {refusal(Code::storage, "The change cannot be written to _schemas: " + error.to_string()), true};
}

}  // namespace

Result<Leader::Led> Leader::find() const {
  const metadata::ImagePointer image = context_.services->images->load();
  const metadata::TopicImage* const topic = image->find_topic(metadata::kSchemasTopic);
  Led led;
  if (topic != nullptr) led.partition = context_.services->partitions->find(topic->id, PartitionIndex{0});
  if (topic == nullptr || led.partition == nullptr) return Error{Errc::not_leader, "_schemas is not open"};
  if (topic->partitions.size() != 1) return Error{Errc::invalid_partitions, "_schemas must have one partition"};
  if (is_being_restored(*topic)) return Error{Errc::not_leader, "_schemas is being restored"};
  led.log = topic->id.to_string();
  // A mirror can replace committed records with others of the same leader epoch.
  if (const metadata::MirroredTopic* const entry = find_mirrored(*image, topic->id)) {
    led.is_read_only = entry->role() != metadata::MirrorRole::none;
    led.log += "/" + std::to_string(entry->since_ms) + "/" + std::to_string(static_cast<int>(entry->stage));
  }
  return led;
}

bool Leader::is_current(const Led& led) const {
  return context_.services->knows_leaders() && !led.partition->is_cut_off() &&
         !led.partition->lags_behind_predecessor();
}

Task<Result<Chunk>> Leader::read(const Position& from) const {
  return io::when_cached(context_.services->partitions->disk_threads(), *context_.loop,
                         [this, from] { return read_chunk(from); });
}

Result<Chunk> Leader::read_chunk(const Position& from) const {
  TRY_ASSIGN(const Led led, find());
  replication::Partition& partition = *led.partition;
  const LeaderEpoch epoch = partition.leader_epoch();
  Chunk chunk{.is_current = is_current(led)};
  TRY_ASSIGN(const replication::PartitionOffsets offsets, partition.offsets(epoch));
  if (offsets.local_start > offsets.log_start)
    return Error{Errc::invalid_config, "_schemas must not use tiered storage"};
  const auto epoch_before = [&](Offset at) {
    return at > offsets.log_start ? partition.epoch_at(at.previous()) : kNoLeaderEpoch;
  };
  // Compaction may have removed a tombstone that the reader still needs.
  const bool is_overtaken = from.next < offsets.cleaned_to && from.cleaned_to != offsets.cleaned_to;
  chunk.restarts = from.log != led.log || from.next < offsets.log_start || from.next > offsets.log_end ||
                   epoch_before(from.next) != from.last_epoch || is_overtaken;
  Offset next = chunk.restarts ? offsets.log_start : from.next;
  if (next < offsets.high_watermark) {
    TRY_ASSIGN(const replication::FetchResult fetched,
               partition.fetch(next, kChunkBytes, true, replication::IsolationLevel::read_uncommitted, epoch));
    TRY_ASSIGN(const Bytes batches, storage::load(fetched.read));
    const Offset end = batches.empty() ? offsets.high_watermark : end_of_batches(batches, next);
    if (end <= next) return Error{Errc::corrupt, "_schemas has no batch at offset " + std::to_string(next.value())};
    next = end;
    chunk.batches = batches.text();
  }
  chunk.after = {led.log, next, epoch_before(next), offsets.cleaned_to};
  chunk.is_last = next >= offsets.high_watermark;
  return chunk;
}

Completion<Done> Leader::wait_until(const Led& led, std::function<bool()> is_ready, TimePoint deadline) const {
  Completion<Done> ended;
  const server::WatchKey key = server::watch_key(led.partition.get());
  context_.services->purgatory->park(
      {.loop = context_.loop,
       .ready = std::move(is_ready),
       .finish = [done = ended.callback(*context_.loop)](server::WakeReason) { done({}); }},
      {&key, 1}, deadline);
  return ended;
}

Task<Status> Leader::commit(Led led, std::vector<NewRecord> records, Offset at) {
  const auto append = [&]() -> Result<replication::Appended> {
    protocol::RecordBatchBuilder batch;
    const Timestamp now = context_.services->clock->wall_ms();
    for (const NewRecord& one : records) {
      std::vector<protocol::RecordHeader> headers;
      if (one.value && !one.owner.empty()) headers.push_back({as_bytes(kOwnerHeader), as_bytes(one.owner)});
      batch.add(now, as_bytes(one.key), one.value ? std::optional(as_bytes(*one.value)) : std::nullopt, headers);
    }
    MutexLock lock(appending_);
    TRY_ASSIGN(const replication::PartitionOffsets offsets, led.partition->offsets());
    if (at != kNoOffset && offsets.log_end != at) return Error{Errc::conflict, "earlier records are not committed"};
    return led.partition->append(batch.build(), replication::Acks::all);
  };
  const uint64_t number = ++appends_;
  const Result<replication::Appended> tried = append();
  if (!tried) {
    const Errc code = tried.error().code;
    if (code != Errc::message_too_large && code != Errc::not_leader && code != Errc::conflict)
      doubted_until_ = context_.now() + kDoubtedFor;
    co_return tried.error();
  }
  const replication::Appended appended = *tried;
  const auto is_settled = [partition = led.partition, appended] {
    return partition->is_acknowledged(appended).value_or(true);
  };
  Completion<Done> settled = wait_until(led, is_settled, context_.now() + kCommitTimeout);
  co_await settled;
  const Result<bool> is_committed = led.partition->is_acknowledged(appended);
  if (!is_committed) co_return Error{Errc::outcome_unknown, is_committed.error().to_string()};
  doubted_until_ = *is_committed ? TimePoint() : context_.now() + kDoubtedFor;
  if (!*is_committed) co_return Error{Errc::outcome_unknown, "a replica of _schemas does not respond"};
  committed_append_ = number;
  co_return ok();
}

// Metadata can lag, but a replaced leader cannot commit. One append confirms all calls that came before it.
Task<Status> Leader::confirm(bool only_if_writable) {
  CO_TRY_ASSIGN(const Led led, find());
  if (led.is_read_only || !led.partition->is_replicated()) co_return ok();
  if (only_if_writable && led.partition->summary().is_under_min_isr) co_return ok();
  const uint64_t before = appends_;
  const TimePoint deadline = context_.now() + kStepTimeout;
  co_await context_.sleep(next_marker_at_ - context_.now());
  co_await turn_.acquire("");
  Status confirmed = committed_append_ > before ? ok() : Status(Errc::timed_out);
  if (!confirmed && context_.now() < deadline) {
    next_marker_at_ = std::max(next_marker_at_, context_.now() - kMarkerBurst) + kMarkerPause;
    std::vector<NewRecord> marker(1);
    marker.front().key = Key().text();
    Task<Status> committing = commit(led, std::move(marker), kNoOffset);
    confirmed = co_await committing;
  }
  turn_.release({});
  co_return confirmed;
}

Task<Done> Leader::complete_log() {
  for (Offset complete_at = kNoOffset;;) {
    co_await context_.sleep(copy_.is_loaded() ? kCompleteEvery : kRetryPause);
    if (copy_.position().next == complete_at) continue;
    co_await turn_.acquire("");
    const Result<Led> led = find();
    if (led && !led->is_read_only && led->partition->summary().leads && led->log == copy_.position().log) {
      std::vector<NewRecord> records = copy_.store().missing_records();
      if (records.empty()) {
        complete_at = copy_.position().next;
      } else {
        Task<Status> committing = commit(*led, std::move(records), copy_.position().next);
        [[maybe_unused]] const Status tried = co_await committing;
      }
    }
    turn_.release({});
  }
}

Task<Outcome> Leader::change(Forwarded forwarded) {
  for (Turn turn;;) {
    const TimePoint deadline = context_.now() + kStepTimeout;
    co_await turn_.acquire(party_of(forwarded.principal, forwarded.host));
    Outcome outcome = co_await change_in_turn(forwarded, deadline, turn);
    turn_.release(std::exchange(turn.work, {}));
    if (!std::exchange(turn.is_paused, false)) co_return outcome;
  }
}

Task<Outcome> Leader::change_in_turn(const Forwarded& forwarded, TimePoint deadline, Turn& turn) {
  if (context_.now() > deadline) co_return failed_write({Errc::timed_out, "other changes are waiting"});
  const Status caught_up = co_await copy_.catch_up(deadline);
  if (!caught_up) co_return failed_write(caught_up.error());
  const Result<Led> led = find();
  if (!led) co_return failed_write(led.error());
  if (led->is_read_only) {
    co_return Outcome{refusal(Code::not_permitted,
                              "The registry is read-only, because a mirror copies _schemas. Use the "
                              "registry of the primary cluster, or promote the topic.")};
  }
  const Result<replication::PartitionOffsets> offsets = led->partition->offsets();
  if (!offsets) co_return failed_write(offsets.error());
  if (led->log != copy_.position().log || offsets->log_end != copy_.position().next)
    co_return failed_write({Errc::timed_out, "earlier records are not committed"});
  if (std::vector<NewRecord> gap =
          takeover_records(*context_.services->images->load(), copy_.store(), *context_.services->random);
      !gap.empty()) {
    Task<Status> skipping = commit(*led, std::move(gap), offsets->log_end);
    const Status skipped = co_await skipping;
    // The caller repeats the request.
    co_return failed_write(
        {Errc::would_block, skipped ? "the registry has just taken over" : skipped.error().to_string()});
  }

  const Route route = route_of(forwarded.request);
  const security::Access access = access_of(*context_.services, forwarded);
  if (std::exchange(turn.restarts, copy_.restarts()) != copy_.restarts()) turn.progress = {};
  Call call{route, access, copy_.store(), &copy_.parsed(), forwarded.request.body, context_.store_bytes_max};
  call.user = forwarded.principal.user;
  call.progress = std::move(turn.progress);
  const TimePoint began = context_.now();
  Outcome outcome{call.response_for(route.handler(call))};
  turn = {std::move(call.progress), turn.restarts, context_.now() - began, call.is_paused};
  if (call.is_paused || outcome.response.status != 200 || call.records.empty()) co_return outcome;
  if (const std::string why = objection_of_mirrors(*context_.services->images->load(), call, forwarded); !why.empty())
    co_return Outcome{refusal(Code::not_permitted, why)};
  if (led->partition->summary().is_under_min_isr) co_return failed_write({Errc::not_enough_replicas, ""});
  if (const auto denial = access.begin_change(need_for(call.needed, call.changed), call.summary))
    co_return failed_write({Errc::overloaded, denial->message});
  Task<Status> committing = commit(*led, std::move(call.records), offsets->log_end);
  const Status committed = co_await committing;
  if (!committed) co_return failed_write(committed.error());
  changes.add();
  co_return outcome;
}

}  // namespace millrace::schemas
