#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/schemas/host/context.h"
#include "broker/schemas/store/parsed_schemas.h"

namespace millrace::schemas {

// This broker's copy of the registry, which follows the committed records of `_schemas`. Only the loop changes it, and
// holds mutex() meanwhile. Other threads may call store() and is_loaded() with that mutex.
class LocalCopy {
 public:
  // Asks the leader, and returns an empty last chunk if the topic does not exist.
  using Read = std::function<Task<Result<Chunk>>(Position)>;

  LocalCopy(const Context& context, Read read) : context_(context), read_(std::move(read)) {}

  Task<Done> follow();  // does not end
  // Succeeds when the copy has all that the leader had committed at some time after this call.
  Completion<Status> catch_up(TimePoint deadline);

  Mutex& mutex() const { return mutex_; }
  bool is_loaded() const { return is_loaded_; }  // It has reached the end of the log at least once.
  const Store& store() const { return contents_->store; }
  ParsedSchemas& parsed() { return contents_->parsed; }
  const Position& position() const { return position_; }
  uint64_t restarts() const { return restarts_; }  // How often it has begun again with the first record.

  Gauge is_available, bad_records;

 private:
  struct Contents {
    Store store;
    ParsedSchemas parsed{store};
  };
  struct Waiter {
    uint64_t round = 0;  // the first one that began after the call
    io::TimerId timer = 0;
    std::function<void(Status)> done;
  };

  Status take(const Chunk& chunk);
  void report_record(Offset offset, const std::string& problem);
  void note(const Status& outcome);

  const Context& context_;
  const Read read_;
  mutable Mutex mutex_;  // a leaf
  std::unique_ptr<Contents> contents_ = std::make_unique<Contents>();
  bool is_loaded_ = false;
  Position position_;
  std::map<uint64_t, Waiter> waiters_;  // in the order of their arrival
  uint64_t arrivals_ = 0, round_ = 0, restarts_ = 0;
  std::function<void(Done)> wake_;
  std::string problem_;
  TimePoint current_at_{};
  bool has_warned_ = false;
};

}  // namespace millrace::schemas
