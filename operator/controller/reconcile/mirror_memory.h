#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"
#include "broker/base/mutex.h"
#include "operator/api/kafka_mirror.h"
#include "operator/plan/plan.h"

namespace millrace::controller {

// What only this process knows about the latest promotion of a KafkaMirror.
struct PromotionMemory {
  int64_t id = 0;                                 // the promotion for which no call has gone unanswered
  TimePoint ask_by{};                             // after this time, too much may have happened since the last answer
  std::optional<api::PromotionStatus> outcome{};  // in case the status cannot be written
};

// Keeps facts between the passes over a KafkaMirror that must not be in its status. Thread-safe.
class MirrorMemory {
 public:
  struct Facts {
    std::string uid;
    // The last put. A new operator repeats it, because the brokers never return the settings.
    ConfigValues properties{};
    ConfigValues settings{};
    std::optional<plan::Condition> refusal{};
    TimePoint retry_at{};  // after a refusal
    PromotionMemory promotion{};
  };

  Facts of(const kube::Object& mirror) const {
    const MutexLock lock(mutex_);
    const auto found = facts_.find(mirror.key());
    return found != facts_.end() && found->second.uid == mirror.uid() ? found->second : Facts{.uid = mirror.uid()};
  }
  void keep(const kube::ObjectKey& mirror, Facts facts) {
    const MutexLock lock(mutex_);
    facts_[mirror] = std::move(facts);
  }
  void forget(const kube::ObjectKey& mirror) {
    const MutexLock lock(mutex_);
    facts_.erase(mirror);
  }

 private:
  mutable Mutex mutex_;  // a leaf
  std::map<kube::ObjectKey, Facts> facts_ GUARDED_BY(mutex_);
};

}  // namespace millrace::controller
