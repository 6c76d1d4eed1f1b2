#pragma once

#include <atomic>
#include <list>
#include <map>
#include <set>
#include <string>
#include <thread>

#include "operator/connect/connectors/change.h"
#include "operator/connect/run/alarm.h"

namespace millrace::kafka_connect {

// Sends the changes of one group's connectors, each on a thread of its own, because one can take 90 seconds. It has no
// queue: what finds no room is decided again later. For one thread.
class Sender {
 public:
  static constexpr size_t kRunningMax = 32;
  static constexpr size_t kValidatingMax = 24;  // leaves room to stop and delete connectors
  static constexpr size_t kRecentMax = 8;       // Requests that have hung for kRecentTime do not count.
  static constexpr std::chrono::seconds kRecentTime{2};

  // `ended` rings after each change. The arguments must outlive this object.
  Sender(const Clock& clock, Alarm& ended) : clock_(clock), ended_(ended) {}
  // Waits for the threads, so cancel their requests first.
  ~Sender();

  bool has_room(ChangeKind kind) const;
  // `uid` is that of the KafkaConnector.
  void send(const std::string& uid, Change change, Rest rest);
  // Records the results of the changes that have ended, and forgets all resources but `uids`.
  void collect(const std::set<std::string>& uids);
  // Lets failed changes be repeated soon, because their cause may be gone.
  void forget_failures();
  const Attempts& attempts_of(const std::string& uid) { return attempts_[uid]; }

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
  Alarm& ended_;
  std::list<Job> jobs_;
  std::map<std::string, Attempts> attempts_;
};

}  // namespace millrace::kafka_connect
