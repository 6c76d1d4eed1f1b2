#include "broker/backup/downloader.h"

#include <algorithm>

#include "broker/tiering/manifests.h"

namespace millrace::backup {

namespace {

constexpr uint64_t kQuickDownloadBytes = 64 << 20;
constexpr Duration kDownloadPause = std::chrono::seconds(5), kFlushTimeout = std::chrono::minutes(5);
constexpr int kFruitlessAttemptsMax = 20;

}  // namespace

void Downloader::drop_finished() {
  const metadata::ImagePointer image = context_.images->load();
  std::erase_if(jobs_, [&](const auto& each) {
    const metadata::Restore* const restore = find_restore(*image, each.first);
    return restore == nullptr || restore->stage != metadata::Restore::Stage::downloading;
  });
}

DownloadProgress Downloader::poll(const Uuid& id) {
  const metadata::ImagePointer image = context_.images->load();
  const metadata::Restore* const restore = find_restore(*image, id);
  if (restore == nullptr || restore->stage != metadata::Restore::Stage::downloading) return {};
  Job& job = jobs_[id];
  DownloadProgress progress{.done = {}, .bytes = job.bytes, .problem = job.problem};
  std::vector<Log> left;
  for (const auto& [name, topic] : image->topics()) {
    if (restore_id_of(*topic) != id) continue;
    for (PartitionIndex index{0}; const metadata::PartitionImage* state = image->find_partition(name, index);
         index = index.next()) {
      if (state->leader != context_.config.self || state->leader_epoch >= first_epoch_of(*topic)) continue;
      Log log{.source = {restore->is_of_cluster() ? topic->id : restore->source_topic, index},
              .partition = context_.partitions->find(topic->id, index),
              .report = {topic->id, index, state->leader_epoch, context_.broker_epoch()}};
      if (const auto done = job.done.find(log.source); done != job.done.end() && done->second == state->leader_epoch) {
        progress.done.push_back(log.report);
      } else if (log.partition != nullptr) {
        left.push_back(std::move(log));
      }
    }
  }
  if (!left.empty() && job.running.running() == 0 && context_.clock->now() >= job.retry_at) {
    job.restore = *restore;
    job.running.add(run(job, std::move(left)));
  }
  return progress;
}

// Small logs come first, so that tiered topics do not wait for large untiered ones.
Task<Done> Downloader::run(Job& job, std::vector<Log> logs) {
  Repository repository(context_, job.restore.backup);
  const Result<PointPointer> point = co_await repository.read_pinned(job.restore);
  Status outcome = point ? ok() : point.error();
  if (point) {
    const auto large = std::partition(logs.begin(), logs.end(), [&](const Log& log) {
      return (*point)->find(log.source).untiered_bytes() <= kQuickDownloadBytes;
    });
    const std::span<Log> first(logs.begin(), large), second(large, logs.end());
    outcome = co_await download(job, **point, first);
    if (outcome && !second.empty()) outcome = co_await download(job, **point, second);
  }
  job.problem = outcome ? "" : words_for(outcome.error());
  for (const Log& log : logs) {
    if (log.outcome || log.outcome.error().code == Errc::not_leader) continue;
    job.problem = words_for(*(*point)->image, log.source) + ": " + words_for(log.outcome.error());
  }
  if (!job.problem.empty()) job.retry_at = context_.clock->now() + kDownloadPause;
  co_return {};
}

Task<Status> Downloader::begin(const Point& point, Log& log) {
  const PartitionBackup backup = log.partition->is_internal() ? PartitionBackup() : point.find(log.source);
  storage::LogHistory history;
  if (backup.remote) {
    Bucket bucket = tiers_of_point(context_, point);
    CO_TRY_ASSIGN(const tiering::Manifest manifest,
                  co_await bucket.read_manifest(backup.remote->id, backup.remote->manifest));
    CO_TRY_ASSIGN(history, co_await bucket.read_history(backup.remote->id, manifest.objects.back()));
  }
  context_.partitions->note_truncation();
  const Status begun = log.partition->begin_download(log.report.leader_epoch, backup.start, backup.floor(), history);
  context_.partitions->note_truncation();
  co_return begun;
}

Task<Status> Downloader::fill(Job& job, const Point& point, std::span<Log> logs) {
  Repository repository(context_, job.restore.backup);
  Replay replay(repository, point);
  for (Log& log : logs) {
    if (!log.outcome) continue;
    replay.add(log.source, [&job, &log](const Bytes& batches) {
      job.bytes += batches.size();
      return log.partition->is_internal() ? log.offsets.add(batches)
                                          : log.partition->append_downloaded(log.report.leader_epoch, batches);
    });
  }
  for (int fruitless = 0;;) {
    const uint64_t before = job.bytes;
    const Status replayed = co_await replay.run();
    if (replayed) break;
    fruitless = job.bytes == before ? fruitless + 1 : 0;
    if (fruitless == kFruitlessAttemptsMax) co_return replayed;
    job.problem = words_for(replayed.error());
    co_await context_.sleep(kDownloadPause * fruitless / kFruitlessAttemptsMax);
  }
  for (Log& log : logs) {
    if (log.outcome) log.outcome = replay.targets.at(log.source).outcome;
    for (const Bytes& batch : std::exchange(log.offsets, {}).batches(point, job.restore.started_ms)) {
      if (log.outcome) log.outcome = log.partition->append_downloaded(log.report.leader_epoch, batch);
    }
  }
  co_return ok();
}

Task<Status> Downloader::download(Job& job, const Point& point, std::span<Log> logs) {
  Task<Status> beginning = in_order<Status>(
      logs.size(), kParallelReads, [&](size_t i) { return begin(point, logs[i]); },
      [&](size_t i, Status begun) {
        logs[i].outcome = std::move(begun);
        return ok();
      });
  CO_TRY(co_await beginning);
  CO_TRY(context_.partitions->write_checkpoints_after_truncation());
  CO_TRY(co_await fill(job, point, logs));
  const auto is_settled = [&](Log& log) {
    if (!log.outcome) return true;
    const Result<bool> is_flushed = log.partition->flush_downloaded(log.report.leader_epoch);
    if (!is_flushed) log.outcome = is_flushed.error();
    if (is_flushed && *is_flushed) job.done[log.source] = log.report.leader_epoch;
    return !is_flushed || *is_flushed;
  };
  Task<bool> flushing = context_.wait_until(
      [&] { return std::count_if(logs.begin(), logs.end(), is_settled) == std::ssize(logs); }, kFlushTimeout);
  const bool is_done = co_await flushing;
  co_return is_done ? ok() : Error{Errc::timed_out, "the downloaded logs cannot be flushed"};
}

}  // namespace millrace::backup
