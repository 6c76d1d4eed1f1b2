#pragma once

#include <optional>
#include <string>

#include "broker/base/mutex.h"
#include "broker/io/event_loop.h"
#include "broker/io/random.h"
#include "broker/objects/object_store.h"

namespace millrace::objects {

// Writes, reads, lists and deletes a small object, at the start and then periodically. In a store that keeps versions,
// each such check leaves a version and a delete marker. There it runs once a day, and the others only read and list.
//
// Destroy it only after the loop has stopped. The loop object must outlive the store's calls.
class StoreCheck {
 public:
  static constexpr std::chrono::seconds kRetryInterval{10};
  static constexpr std::chrono::hours kVersionedInterval{24};

  // `name` becomes a part of the object's key.
  StoreCheck(ObjectStore& store, io::EventLoop& loop, io::Random& random, std::string name, Duration interval);
  StoreCheck(const StoreCheck&) = delete;
  StoreCheck& operator=(const StoreCheck&) = delete;

  // Why the last check failed. "": it passed; nothing: the first check has not ended. The text is valid UTF-8, or
  // heartbeats could not carry it. Any thread.
  std::optional<std::string> problem() const EXCLUDES(mutex_);

 private:
  using Step = void (StoreCheck::*)();

  // If the permission is missing, the next check begins with `again`, so that it does not write another version.
  template <class T>
  ObjectStore::Done<T> then(const char* verb, Step again, std::function<void(const T&)> next);
  void write();
  void read();
  void list();
  void remove();
  void look();  // a check that changes nothing
  void end(const std::string& problem, Step next) EXCLUDES(mutex_);

  ObjectStore& store_;
  io::EventLoop& loop_;
  io::Random& random_;
  const std::string name_;
  const Duration interval_;
  std::string key_;         // It stays the same until a check passes, so that failed checks leave at most one object.
  int64_t looks_left_ = 0;  // until the next complete check
  mutable Mutex mutex_;     // No other lock is held with it.
  std::optional<std::string> problem_ GUARDED_BY(mutex_);
};

}  // namespace millrace::objects
