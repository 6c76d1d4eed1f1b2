#include "operator/connect/run/sender.h"

#include <algorithm>
#include <system_error>
#include <utility>

namespace millrace::kafka_connect {

Sender::~Sender() {
  const MutexLock lock(mutex_);
  for (Job& job : jobs_) {
    if (job.thread.joinable()) job.thread.join();
  }
}

bool Sender::has_room(ChangeKind kind) const {
  const MutexLock lock(mutex_);
  const TimePoint now = clock_.now();
  const auto recent = std::ranges::count_if(jobs_, [&](const Job& job) { return now - job.since < kRecentTime; });
  return static_cast<size_t>(recent) < kRecentMax &&
         jobs_.size() < (kind == ChangeKind::config ? kValidatingMax : kRunningMax);
}

void Sender::send(const std::string& uid, Change change, Rest rest) {
  // The redactor needs much less than this to fill its line.
  static constexpr size_t kErrorBytesMax = 4096;
  const MutexLock lock(mutex_);
  Attempt& attempt = attempts_[uid][change.kind];
  if (attempt.goal != change.goal) attempt = {.goal = change.goal};
  attempt.is_running = true;
  Job& job = jobs_.emplace_back();
  job.uid = uid;
  job.kind = change.kind;
  job.since = attempt.since = clock_.now();
  const auto run = [this, &job, make = std::move(change.make), rest = std::move(rest)] {
    if (const Status made = make(rest); !made)
      job.error = Error{made.error().code, made.error().context.substr(0, kErrorBytesMax)};
    job.has_ended = true;
    on_ended_();
  };
  if (!has_threads_) return run();
  try {
    job.thread = std::thread(run);
  } catch (const std::system_error&) {
    job.error = Error{Errc::io, "the operator cannot start another thread"};
    job.has_ended = true;
  }
}

void Sender::collect(const std::map<std::string, std::string>& by_uid) {
  const MutexLock lock(mutex_);
  for (auto next = jobs_.begin(); next != jobs_.end();) {
    const auto job = next++;
    if (!job->has_ended) continue;
    if (job->thread.joinable()) job->thread.join();
    Attempt& attempt = attempts_[job->uid][job->kind];
    attempt.is_running = false;
    attempt.since = clock_.now();
    attempt.failures = job->error ? attempt.failures + 1 : 0;
    attempt.error = std::move(job->error);
    jobs_.erase(job);
  }
  std::erase_if(attempts_, [&](const auto& one) { return !by_uid.contains(one.first); });
}

Attempts Sender::attempts_of(const std::string& uid) {
  const MutexLock lock(mutex_);
  return attempts_[uid];
}

void Sender::forget_failures() {
  const MutexLock lock(mutex_);
  for (auto& [uid, attempts] : attempts_) {
    for (auto& [kind, attempt] : attempts) attempt.failures = 0;
  }
}

}  // namespace millrace::kafka_connect
