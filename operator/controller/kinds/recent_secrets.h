#pragma once

#include <chrono>
#include <map>
#include <string>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/controller/execute/secrets.h"

namespace millrace::controller {

// The Secrets of a cluster, which all its users need. Thread-safe.
class RecentSecrets {
 public:
  static constexpr std::chrono::seconds kKept{30};

  // Like read_secret(). Unless `must_be_fresh`, the result may be kKept old.
  Result<desired::SecretData> read(kube::Client& kube, const std::string& name_space, const std::string& name,
                                   TimePoint now, bool must_be_fresh) {
    {
      const MutexLock lock(mutex_);
      std::erase_if(known_, [now](const auto& each) { return now - each.second.read_at >= kKept; });
      const auto found = known_.find({name_space, name});
      if (found != known_.end() && !must_be_fresh) return found->second.data;
    }
    TRY_ASSIGN(desired::SecretData data, read_secret(kube, name_space, name));
    const MutexLock lock(mutex_);
    Known& known = known_[{name_space, name}];
    if (known.read_at <= now) known = {data, now};
    return data;
  }

 private:
  struct Known {
    desired::SecretData data;
    TimePoint read_at = TimePoint::min();
  };

  Mutex mutex_;  // a leaf
  std::map<std::pair<std::string, std::string>, Known> known_ GUARDED_BY(mutex_);
};

}  // namespace millrace::controller
