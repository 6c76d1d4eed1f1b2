#include "broker/tiering/uploader.h"

#include <algorithm>

#include "broker/base/backoff.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/image/tier_damage.h"
#include "broker/storage/log/leader_epochs.h"
#include "broker/storage/producers/producer_state.h"
#include "broker/tiering/compaction.h"
#include "broker/tiering/logger.h"
#include "broker/tiering/packing.h"

namespace millrace::tiering {
namespace {

using replication::TierState;

Offset upload_start(const TierState& state) { return std::max(state.remote.end(), state.log_start); }

// Each byte counts once for retention.bytes: in the bucket if it is committed there, and otherwise on the disk.
Revision::IsExpired expiry_of(const TierState& state, Timestamp now_ms) {
  return [&state, now_ms, bytes = state.remote.all.bytes + state.sizes.rest](const RemoteSpan& object) mutable {
    bytes -= std::min(bytes, object.bytes);
    return object.end <= state.log_start ||
           (state.retention_ms >= 0 && now_ms - object.ages_from > state.retention_ms) ||
           (state.retention_bytes >= 0 && bytes >= static_cast<uint64_t>(state.retention_bytes));
  };
}

// Replicas delete their records below a committed start, so only retention may raise it beyond the log start.
void ensure_no_records_are_lost(Step step, const TierState& state, const RemoteLog& next) {
  const RemoteLog& current = state.remote;
  const bool applies_retention = step == Step::expire && (state.retention_ms >= 0 || state.retention_bytes >= 0);
  ENSURE(applies_retention || next.start <= std::max({current.start, current.all.base, state.log_start}));
  ENSURE(next.end() >= current.end());
}

// The codes not_found and corrupt are kept for the bucket.
Error local_failure(Uploader::Job& job, Error error, Offset at) {
  if (replication::is_damage(error)) job.partition.tier().note_unreadable(job.state, at, error);
  if (error.code == Errc::offset_out_of_range) return {Errc::not_leader, "the records were deleted"};
  if (is_damage(error)) error.code = Errc::io;
  return error;
}

bool is_unchanged(const Uploader::Job& job) {
  const Result<TierState> now = job.partition.tier().cached_state();
  return now && now->role == job.state.role && now->leader_epoch == job.state.leader_epoch &&
         now->remote == job.state.remote && now->retention_ms == job.state.retention_ms &&
         now->retention_bytes == job.state.retention_bytes &&
         now->compaction.has_value() == job.state.compaction.has_value();
}

// Fails with conflict if the disk has records below the damage mark that cannot be read from the bucket.
Task<Status> check_not_last_copy(Bucket& bucket, const TierState& state, Offset log_end, int64_t& downloads) {
  const Offset from = std::max(state.local_start, state.remote.start);
  const RebuildRange own{.log = state.remote,
                         .from = from,
                         .to = std::min(metadata::damaged_to(state.remote), log_end),
                         .local_start = from,
                         .is_of_this_log = [](const ObjectName& /*any history*/) { return true; },
                         .downloads = &downloads};
  if (own.from >= own.to) co_return ok();
  const Status verified = co_await verify_range(bucket, own);
  if (verified || !is_damage(verified.error())) co_return verified;
  co_return Error{Errc::conflict, "this replica is behind the bucket, but may have the last copy of some records: " +
                                      verified.error().context};
}

}  // namespace

storage::LogHistory history_without_producers(const RemoteLog& log) {
  storage::LeaderEpochs epochs;
  epochs.assign(log.last_epoch, log.end().previous());
  return {storage::ProducerState().format(), epochs.format(log.end())};
}

Step next_step(const TierState& state, Timestamp now_ms, bool checks_retention) {
  if (state.role == TierState::Role::follows) return Step::none;
  if (state.role == TierState::Role::behind_bucket) return Step::continue_from_bucket;
  if (upload_start(state) < state.local_start) return Step::rebuild;  // the metadata log has lost commits
  const RemoteLog& remote = state.remote;
  const bool has_expired = checks_retention && expiry_of(state, now_ms)(remote.oldest);
  if (!remote.empty() && (has_expired || remote.start < state.log_start)) return Step::expire;
  return upload_start(state) < state.uploadable_to ? Step::upload : Step::none;
}

Task<Status> Uploader::run(Step step, Job& job) {
  const bool backs_off = step == Step::rebuild || step == Step::continue_from_bucket;
  const Status allowed = backs_off ? rebuild_backoff_.check(job.state) : ok();
  job.is_paused = !allowed;
  CO_TRY(allowed);
  const Status outcome = co_await attempt(step, job);
  if (backs_off) rebuild_backoff_.note(job.state, outcome, job.downloads);
  co_return outcome;
}

Task<Status> Uploader::attempt(Step step, Job& job) {
  if (step == Step::mark_damage) co_return co_await mark_damage(job);
  if (step == Step::continue_from_bucket) co_return co_await continue_from_bucket(job);
  ENSURE(step != Step::none && job.state.role == TierState::Role::leads);
  CO_TRY(identity_.verified());
  Revision revision(context_, bucket_, manifests_, job.state.remote);
  const Status prepared = co_await prepare(step, job, revision);
  if (prepared && step == Step::compact && !revision.has_changed()) co_return ok();
  Result<RemoteLog> next = prepared ? Result<RemoteLog>(job.state.remote) : prepared.error();
  if (prepared) next = co_await revision.finish(job.state.log_start);
  if (!next) {
    // The next rebuild uses what a failed one has uploaded, and it may take the object of a failed compaction.
    if (step != Step::rebuild && step != Step::compact) job.needs_sweep |= !collector_.discard(revision.written());
    co_return next.error();
  }
  ensure_no_records_are_lost(step, job.state, *next);
  const Status committed = co_await commit(job, *next);
  if (!committed) {
    // After any other error, the commit may have taken effect, so only a sweep can tell.
    if (committed.error().code == Errc::conflict) collector_.discard(revision.written());
    job.needs_sweep = true;
    co_return Errc::not_leader;
  }
  if (step == Step::upload) context_.metrics->uploaded_bytes.add(next->all.bytes - job.state.remote.all.bytes);
  const bool was_compacted = next->rewritten != 0 && (job.state.compaction || job.state.remote.cleaned_to > Offset{0});
  if (step == Step::rebuild && was_compacted && next->all.bytes > job.state.remote.all.bytes) {
    kLog.error("a compacted object may have been replaced by its earlier version, in which case deleted keys are back",
               {{"topic", job.partition.id().topic}, {"partition", job.partition.id().partition}});
  }
  if (step == Step::rebuild) context_.metrics->repairs.add();
  job.needs_sweep |= !collector_.discard(revision.obsolete());
  co_return ok();
}

Task<Status> Uploader::prepare(Step step, Job& job, Revision& revision) {
  ENSURE(step != Step::compact || job.compaction != nullptr);
  if (step == Step::compact) return job.compaction->step(job.state.remote, revision);
  if (step == Step::expire) return expire(job, revision);
  return step == Step::upload ? upload(job, revision) : rebuild(job, revision);
}

Task<Status> Uploader::expire(Job& job, Revision& revision) {
  const Revision::IsExpired is_expired = expiry_of(job.state, context_.clock->earliest_ms());
  co_return co_await revision.open(is_expired);
}

// The store has its own retries. More are worthwhile only if a failure would waste other objects of the commit.
Task<Status> Uploader::put(const Job& job, Revision& revision, ObjectEntry object, objects::Content content,
                           Progress& progress) {
  constexpr int kAttemptsMax = 3;
  Status stored = Errc::not_leader;
  for (int attempt = 0; attempt < kAttemptsMax && !stored && (attempt == 0 || progress.has_stored) && is_unchanged(job);
       ++attempt) {
    co_await rate_.acquire(content.size());
    if (!is_unchanged(job)) break;
    Completion<Status> request = revision.put(object, content);
    stored = co_await request;
  }
  (stored ? progress.has_stored : progress.has_failed) = true;
  uploads_.release();
  if (!stored && is_damage(stored.error())) stored.error().code = Errc::io;
  co_return stored;
}

Task<Status> Uploader::upload(Job& job, Revision& revision) {
  CO_TRY(co_await revision.open());
  co_return co_await upload_segments(job, revision, upload_start(job.state), upload_start(job.state));
}

// Uploads up to `to_min`, and further as far as the job allows. It ends with a segment, because the state of producers
// is known there.
Task<Status> Uploader::upload_segments(Job& job, Revision& revision, Offset from, Offset to_min) {
  std::vector<ObjectEntry> objects;
  std::list<Task<Status>> puts;
  Progress progress;
  Status outcome = ok();
  storage::SealedRange range;
  uint64_t bytes = 0;
  range.end = from;
  for (size_t segments = 0; !progress.has_failed;) {
    if (from == range.end) {
      const bool is_enough = segments++ >= job.segments_max || bytes >= job.segments_max * job.state.object_bytes;
      if (from >= to_min && (is_enough || from >= job.state.uploadable_to)) break;
      Result<storage::SealedRange> next =
          co_await context_.when_cached([&] { return job.partition.tier().next_upload(job.state, from); });
      if (!next) {
        outcome = local_failure(job, next.error(), from);
        break;
      }
      range = *std::move(next);
    }
    co_await uploads_.acquire();
    const ObjectName name{.id = revision.new_id(),
                          .base = from,
                          .previous = objects.empty() ? revision.last_object() : objects.back().id.random};
    Result<PackedObject> packed =
        co_await pack_object(context_, range, name, job.state.object_bytes, context_.clock->wall_ms());
    if (!packed) {
      uploads_.release();
      outcome = local_failure(job, packed.error(), range.base);
      break;
    }
    from = packed->entry.span.end;
    bytes += packed->entry.span.bytes;
    objects.push_back(packed->entry);
    puts.push_back(put(job, revision, std::move(packed->entry), std::move(packed->content), progress));
  }
  for (Task<Status>& one : puts) {
    const Status stored = co_await one;
    if (outcome) outcome = stored;
  }
  if (!outcome) co_return outcome;
  ENSURE(!progress.has_failed && from >= to_min);
  ENSURE(objects.empty() || objects.back().history_at < objects.back().blocks_at);  // A new leader continues there.
  for (const ObjectEntry& object : objects) {
    CO_TRY(co_await revision.append(object));
  }
  co_return ok();
}

Task<Status> Uploader::rebuild(Job& job, Revision& revision) {
  const TierState& state = job.state;
  if (!origins_of(*context_.images->load(), state.remote.id.tier).empty()) {
    co_return Error{Errc::io, "its objects are still being copied from a backup"};
  }
  RebuildRange range{.log = state.remote,
                     .from = std::max(state.log_start, state.remote.start),
                     .to = std::max(state.remote.end(), state.local_start),
                     .local_start = state.local_start,
                     .downloads = &job.downloads};
  revision.set_cleaned(Offset{0}, UINT64_MAX, kNoTimestamp);
  if (range.from >= range.to) co_return ok();
  CO_TRY_ASSIGN(const replication::PartitionOffsets offsets, job.partition.offsets(state.leader_epoch));
  range.is_of_this_log = [&](const ObjectName& name) {
    const LeaderEpoch own = job.partition.epoch_at(name.end.previous());
    return name.end <= offsets.log_end && (own == kNoLeaderEpoch || own == name.last_epoch);
  };
  collector_.cancel_deletions(range.log.id, range.from);
  CO_TRY_ASSIGN(const Offset end, co_await rebuild_manifest(bucket_, range, revision));
  if (end >= range.to) co_return ok();
  ENSURE(end >= range.local_start);
  if (state.stable_to < range.to)
    co_return Error{Errc::io, "objects are missing; their records are uploaded again when their segment is closed"};
  co_return co_await upload_segments(job, revision, end, range.to);
}

Task<Status> Uploader::mark_damage(Job& job) {
  RemoteLog next = job.state.remote;
  ++next.sequence;
  metadata::set_damaged_to(next, job.damaged_to);
  const Status committed = co_await commit(job, next, false);
  if (!committed) co_return Errc::not_leader;
  co_return ok();
}

// Repeats the call until the partition has changed, which it does at the latest when this broker is fenced. Fails with
// conflict only if the commit has certainly not taken effect.
Task<Status> Uploader::commit(Job& job, RemoteLog next, bool needs_bucket) {
  // The controller would take a call with the current sequence for the confirmation of a move.
  ENSURE(next.id == job.state.remote.id && next.sequence == job.state.remote.sequence + 1);
  Backoff backoff(std::chrono::milliseconds(2), std::chrono::seconds(1));
  bool is_committed = false;
  while (is_unchanged(job)) {
    if (!is_committed && needs_bucket) {
      const Result<Uuid> store = identity_.verified();
      if (!store && store.error().code == Errc::cluster_mismatch) break;
      if (store) next.store = *store;
    }
    if (!is_committed && !next.store.is_zero()) {
      Completion<Result<control::ControllerAnswer>> call;
      context_.call_controller(
          metadata::CommitRemoteLog{context_.config.self, context_.broker_epoch(), job.partition.topic_id(),
                                    job.state.leader_epoch, job.state.remote.sequence, next},
          call.callback(bucket_.loop()));
      const Result<control::ControllerAnswer> answer = co_await call;
      is_committed = answer.has_value();
    }
    co_await after(bucket_.loop(), backoff.next());
  }
  const metadata::ImagePointer image = context_.images->load();
  const metadata::RemoteLogPointer now = metadata::find_remote_log(*image, next.id);
  if (is_committed || (now != nullptr && *now == next)) co_return ok();
  const metadata::TopicImage* const topic = image->find_topic(job.partition.topic_id());
  if (topic == nullptr || metadata::tier_id_of(topic->config) != next.id.tier) co_return Errc::conflict;
  co_return Errc::outcome_unknown;
}

Task<Status> Uploader::read_end(RemoteLog log, storage::LogHistory& history, AbortedList& aborted) {
  if (log.empty()) co_return ok();
  CO_TRY_ASSIGN(const ObjectEntry last, co_await manifests_.find(log, log.end().previous()));
  CO_TRY_ASSIGN(aborted, co_await bucket_.read_aborted(log.id, last));
  CO_TRY_ASSIGN(history, co_await bucket_.read_history(log.id, last));
  co_return ok();
}

Task<Status> Uploader::continue_from_bucket(Job& job) {
  ENSURE(job.state.role == TierState::Role::behind_bucket);
  storage::LogHistory history = history_without_producers(job.state.remote);
  AbortedList aborted;
  const Status read = co_await read_end(job.state.remote, history, aborted);
  if (!read && (!is_damage(read.error()) || !job.accepts_damage)) co_return read;
  // It must not trade its own records for those of a bucket that is empty or wrong.
  CO_TRY_ASSIGN(const replication::PartitionOffsets own, job.partition.offsets_of_log());
  if (!read && own.local_start < own.log_end) {
    CO_TRY(identity_.verified());
  }
  CO_TRY(co_await check_not_last_copy(bucket_, job.state, own.log_end, job.downloads));
  if (!read) {
    kLog.error("a leader continues without the state of its producers, which may repeat their last batches",
               {{"topic", job.partition.id().topic},
                {"partition", job.partition.id().partition},
                {"why", read.error().context}});
  }
  context_.partitions->note_truncation();  // for the case that the replica becomes a follower in between
  const Status continued = job.partition.tier().continue_from_bucket(job.state, history, aborted);
  context_.partitions->note_truncation();
  if (!continued) co_return continued;
  CO_TRY(context_.partitions->write_checkpoints_after_truncation());
  co_return job.partition.tier().resume_leading(job.state);
}

}  // namespace millrace::tiering
