#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/machine/log_writer.h"
#include "broker/machine/shards/timers.h"

namespace millrace::machine {

// The log of one partition of a coordinator's topic, in memory. Commits at once, on request, or never.
class MemoryLog : public LogWriter {
 public:
  std::vector<Record> records;  // durable ones
  bool holds_commits = false;
  std::optional<Errc> fails_with;
  std::optional<size_t> appends_until_failure;  // then all fail with not_leader
  size_t bytes_max = SIZE_MAX;

  bool current = true;

  size_t batch_bytes_max() const override { return bytes_max; }
  bool is_current() const override { return current; }
  void append(std::vector<Record> batch, Committed committed) override {
    if (holds_commits)
      return held_.push_back([this, batch = std::move(batch), committed] { settle(batch, committed); });
    settle(batch, committed);
  }
  void commit_held() {
    while (!held_.empty()) {
      auto commit = std::move(held_.front());
      held_.pop_front();
      commit();
    }
  }
  Offset end() const { return Offset{static_cast<int64_t>(records.size())}; }

 private:
  void settle(const std::vector<Record>& batch, const Committed& committed) {
    if (fails_with) return committed(Error{*fails_with, "memory log"});
    if (appends_until_failure && *appends_until_failure == 0) return committed(Error{Errc::not_leader, "memory log"});
    if (appends_until_failure) --*appends_until_failure;
    records.insert(records.end(), batch.begin(), batch.end());
    committed(end().previous());
  }
  std::deque<std::function<void()>> held_;
};

// Timers that run when the test advances time.
class TestTimers final : public Timers {
 public:
  void run_at(TimePoint at, std::function<void()> task) override { tasks_.emplace(at, std::move(task)); }
  std::optional<TimePoint> next() const { return tasks_.empty() ? std::nullopt : std::optional(tasks_.begin()->first); }
  void run_due(TimePoint now) {
    while (!tasks_.empty() && tasks_.begin()->first <= now) {
      auto task = std::move(tasks_.begin()->second);
      tasks_.erase(tasks_.begin());
      task();
    }
  }

 private:
  std::multimap<TimePoint, std::function<void()>> tasks_;
};

// A reply that may still be pending.
template <class Reply>
using Pending = std::shared_ptr<std::optional<Reply>>;

}  // namespace millrace::machine
