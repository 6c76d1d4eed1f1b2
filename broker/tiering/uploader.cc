#include "broker/tiering/uploader.h"

#include <algorithm>

#include "broker/storage/log/leader_epochs.h"
#include "broker/storage/producers/producer_state.h"
#include "broker/tiering/logger.h"
#include "broker/tiering/packing.h"
#include "broker/tiering/rebuild.h"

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

// The codes not_found and corrupt are kept for the bucket.
Error local_failure(Uploader::Job& job, Error error, Offset at) {
  if (error.code == Errc::corrupt) job.partition.note_unreadable(job.state, at);
  if (error.code == Errc::offset_out_of_range) return {Errc::not_leader, "the records were deleted"};
  if (is_damage(error)) error.code = Errc::io;
  return error;
}

bool is_unchanged(const Uploader::Job& job) {
  const Result<TierState> now = job.partition.tier_state();
  return now && now->role == job.state.role && now->leader_epoch == job.state.leader_epoch &&
         now->remote == job.state.remote;
}

// Lets a log continue at the remote end without knowledge of its producers.
storage::LogHistory bare_history(const RemoteLog& log) {
  storage::LeaderEpochs epochs;
  epochs.assign(log.last_epoch, log.end().previous());
  return {storage::ProducerState().format(), epochs.format(log.end())};
}

}  // namespace

Step next_step(const TierState& state, Timestamp now_ms) {
  if (state.role == TierState::Role::follows) return Step::none;
  if (state.role == TierState::Role::behind_bucket) return Step::continue_from_bucket;
  if (upload_start(state) < state.local_start) return Step::rebuild;  // the metadata log has lost commits
  const RemoteLog& remote = state.remote;
  if (!remote.empty() && (remote.start < state.log_start || expiry_of(state, now_ms)(remote.oldest)))
    return Step::expire;
  return upload_start(state) < state.uploadable_to ? Step::upload : Step::none;
}

Task<Status> Uploader::run(Step step, Job& job) {
  if (step == Step::continue_from_bucket) co_return co_await continue_from_bucket(job);
  Revision revision(context_, bucket_, manifests_, job.state.remote);
  const Status prepared = co_await prepare(step, job, revision);
  Result<RemoteLog> next = prepared ? Result<RemoteLog>(job.state.remote) : prepared.error();
  if (prepared) next = co_await revision.finish(job.state.log_start);
  if (!next) {
    job.needs_sweep |= !collector_.discard(revision.written());
    co_return next.error();
  }
  const Status committed = co_await commit(job, *next);
  if (!committed) {
    // After any other error, the commit may have taken effect, so only a sweep can tell.
    if (committed.error().code == Errc::conflict) collector_.discard(revision.written());
    job.needs_sweep = true;
    co_return Errc::not_leader;
  }
  if (step == Step::upload) context_.metrics->uploaded_bytes.add(next->all.bytes - job.state.remote.all.bytes);
  if (step == Step::rebuild) context_.metrics->repairs.add();
  job.needs_sweep |= !collector_.discard(revision.obsolete());
  co_return ok();
}

Task<Status> Uploader::prepare(Step step, Job& job, Revision& revision) {
  if (step == Step::expire) return expire(job, revision);
  return step == Step::upload ? upload(job, revision) : rebuild(job, revision);
}

Task<Status> Uploader::expire(Job& job, Revision& revision) {
  const Revision::IsExpired is_expired = expiry_of(job.state, context_.clock->wall_ms());
  co_return co_await revision.open(is_expired);
}

Task<Status> Uploader::put(Revision& revision, ObjectEntry object, objects::Content content, bool& has_failed) {
  co_await rate_.pay(content.size());
  Completion<Status> request = revision.put(object, std::move(content));
  Status stored = co_await request;
  has_failed = has_failed || !stored;
  uploads_.release();
  if (!stored && is_damage(stored.error())) stored.error().code = Errc::io;
  co_return stored;
}

// Commits whole segments only, because the state of producers is known at their ends.
Task<Status> Uploader::upload(Job& job, Revision& revision) {
  CO_TRY(co_await revision.open());
  std::vector<ObjectEntry> objects;
  std::list<Task<Status>> puts;
  bool has_failed = false;
  Status outcome = ok();
  storage::SealedRange range;
  uint64_t bytes = 0;
  Offset from = range.end = upload_start(job.state);
  for (size_t segments = 0; from < job.state.uploadable_to && !has_failed;) {
    if (from == range.end) {
      if (segments++ == job.segments_max || bytes >= job.segments_max * job.state.object_bytes) break;
      Result<storage::SealedRange> next = job.partition.next_upload(job.state, from);
      if (!next) {
        outcome = local_failure(job, next.error(), from);
        break;
      }
      range = *std::move(next);
    }
    co_await uploads_.acquire();
    Result<PackedObject> packed =
        pack_object(range, from, job.state.object_bytes, revision.new_id(), context_.clock->wall_ms());
    if (!packed) {
      uploads_.release();
      outcome = local_failure(job, packed.error(), range.base);
      break;
    }
    from = packed->entry.span.end;
    bytes += packed->entry.span.bytes;
    objects.push_back(packed->entry);
    puts.push_back(put(revision, std::move(packed->entry), std::move(packed->content), has_failed));
  }
  for (Task<Status>& one : puts) {
    const Status stored = co_await one;
    if (outcome) outcome = stored;
  }
  if (!outcome) co_return outcome;
  for (const ObjectEntry& object : objects) {
    CO_TRY(co_await revision.append(object));
  }
  co_return ok();
}

Task<Status> Uploader::rebuild(Job& job, Revision& revision) {
  const TierState& state = job.state;
  RebuildRange range{.log = state.remote.id,
                     .from = std::max(state.log_start, state.remote.start),
                     .to = std::max(state.remote.end(), state.local_start)};
  job.needs_sweep = true;
  if (range.from >= range.to) co_return ok();
  CO_TRY_ASSIGN(const replication::PartitionOffsets offsets, job.partition.offsets(state.leader_epoch));
  range.is_of_this_log = [&](const ObjectName& name) {
    const LeaderEpoch own = job.partition.epoch_at(name.end.previous());
    return name.end <= offsets.log_end && (own == kNoLeaderEpoch || own == name.last_epoch);
  };
  collector_.spare(range.log);
  co_return co_await rebuild_manifest(bucket_, range, revision);
}

// Repeats the call until the partition has changed, which it does at the latest when this broker is fenced. Fails with
// conflict only if the commit has certainly not taken effect.
Task<Status> Uploader::commit(Job& job, RemoteLog next) {
  constexpr Duration kPauseMax = std::chrono::seconds(1);
  bool is_committed = false;
  for (Duration pause = std::chrono::milliseconds(2); is_unchanged(job); pause = std::min(2 * pause, kPauseMax)) {
    if (!is_committed) {
      Completion<Result<control::ControllerAnswer>> call;
      context_.call_controller(
          metadata::CommitRemoteLog{context_.config.self, context_.broker_epoch(), job.partition.topic_id(),
                                    job.state.leader_epoch, job.state.remote.sequence, next},
          call.callback(bucket_.loop()));
      const Result<control::ControllerAnswer> answer = co_await call;
      is_committed = answer.has_value();
    }
    co_await after(bucket_.loop(), pause);
  }
  const metadata::ImagePointer image = context_.images->load();
  const metadata::RemoteLogPointer now = metadata::find_remote_log(*image, next.id);
  if (is_committed || (now != nullptr && *now == next)) co_return ok();
  const metadata::TopicImage* const topic = image->find_topic(job.partition.topic_id());
  if (topic == nullptr || metadata::tier_id_of(topic->config) != next.id.tier) co_return Errc::conflict;
  co_return Errc::outcome_unknown;
}

Task<Result<storage::LogHistory>> Uploader::read_history(RemoteLog log) {
  if (log.empty()) co_return bare_history(log);
  CO_TRY_ASSIGN(const ObjectEntry last, co_await manifests_.find(log, log.end().previous()));
  co_return co_await bucket_.read_history(log.id, last);
}

Task<Status> Uploader::continue_from_bucket(Job& job) {
  Result<storage::LogHistory> history = co_await read_history(job.state.remote);
  if (!history && (!is_damage(history.error()) || !job.accepts_damage)) co_return history.error();
  if (!history) {
    kLog.error("a leader continues without the state of its producers, which may repeat their last batches",
               {{"topic", job.partition.id().topic},
                {"partition", job.partition.id().partition},
                {"why", history.error().context}});
    history = bare_history(job.state.remote);
  }
  context_.partitions->note_truncation();  // for the case that the replica becomes a follower in between
  const Status continued = job.partition.continue_from_bucket(job.state, *history);
  context_.partitions->note_truncation();
  if (!continued) co_return continued;
  CO_TRY(context_.partitions->write_checkpoints_after_truncation());
  co_return job.partition.resume_leading(job.state);
}

}  // namespace millrace::tiering
