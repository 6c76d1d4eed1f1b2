#pragma once

#include <atomic>
#include <list>
#include <map>
#include <string>
#include <thread>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/connect/connectors/change.h"

namespace millrace::kafka_connect {

// A reconciliation of a group waits this long, to combine the changes of many connectors.
inline constexpr std::chrono::milliseconds kCombineTime{250};

// Sends the changes of one group's connectors, each on a thread of its own, because one can take 90 seconds. It has no
// queue: what finds no room is decided again later. Thread-safe.
class Sender {
 public:
  static constexpr size_t kRunningMax = 32;
  static constexpr size_t kValidatingMax = 24;  // leaves room to stop and delete connectors
  static constexpr size_t kRecentMax = 8;       // Requests that have hung for kRecentTime do not count.
  static constexpr std::chrono::seconds kRecentTime{2};

  // `on_ended` runs after each change. Without threads, send() waits for the change.
  Sender(const Clock& clock, bool has_threads, std::function<void()> on_ended)
      : clock_(clock), has_threads_(has_threads), on_ended_(std::move(on_ended)) {}
  // Waits for the threads, so cancel their requests first.
  ~Sender();

  bool has_room(ChangeKind kind) const;
  // `uid` is that of the KafkaConnector.
  void send(const std::string& uid, Change change, Rest rest);
  // Records the results of the changes that have ended, and forgets the resources that `by_uid` lacks.
  void collect(const std::map<std::string, std::string>& by_uid);
  // Lets failed changes be repeated soon, because their cause may be gone.
  void forget_failures();
  Attempts attempts_of(const std::string& uid);

 private:
  struct Job {
    std::string uid;
    ChangeKind kind = ChangeKind::config;
    TimePoint since;
    std::optional<Error> error;  // belongs to the thread until has_ended
    std::atomic<bool> has_ended = false;
    std::thread thread;
  };

  const Clock& clock_;
  const bool has_threads_;
  const std::function<void()> on_ended_;
  mutable Mutex mutex_;
  std::list<Job> jobs_ GUARDED_BY(mutex_);
  std::map<std::string, Attempts> attempts_ GUARDED_BY(mutex_);
};

}  // namespace millrace::kafka_connect
