#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Deleted topics that some broker may still have. Many requests name a topic without its id, so such a broker would
// take a new topic of that name for the old one: it would acknowledge offsets, and delete them a moment later. So the
// controller creates the new topic only when all brokers know of the deletion, or after a session. By then a broker
// that still lags refuses to coordinate, unless no other broker can succeed it (control/leader_knowledge.h). In memory
// only.
class RecentDeletions {
 public:
  struct Deletion {
    Offset offset{-1};  // in the metadata log
    TimePoint at = TimePoint::min();
  };

  RecentDeletions() = default;
  // A new controller does not know what its predecessor has deleted last.
  explicit RecentDeletions(Deletion of_any_topic) : of_any_topic_(of_any_topic) {}

  void add(const std::string& topic, Deletion deletion) { by_name_[topic] = deletion; }
  void forget_until(TimePoint time) {
    std::erase_if(by_name_, [time](const auto& each) { return each.second.at <= time; });
  }
  // The offset that brokers must have applied. None if the topic was not deleted after `time`.
  std::optional<Offset> after(TimePoint time, std::string_view topic) const {
    const auto found = by_name_.find(topic);
    const Deletion& last = found != by_name_.end() ? found->second : of_any_topic_;
    return last.at > time ? std::optional(last.offset) : std::nullopt;
  }

 private:
  Deletion of_any_topic_;
  std::map<std::string, Deletion, std::less<>> by_name_;
};

bool deletes_topics(const ClusterImage& before, const ClusterImage& now);

}  // namespace millrace::metadata
