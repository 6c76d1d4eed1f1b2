#pragma once

#include <map>
#include <string>

#include "broker/groups/state/burial.h"
#include "broker/groups/state/share_decisions.h"

namespace millrace::coordinator {

// A time in the past. A decision that orphans heads or pages sets the alarm to it, so that they are deleted at once.
inline constexpr TimePoint kSweepAtOnce{};

// The topics of one share group during a decision, by their current ids. An undeleted topic has a new id, which a
// command may use before decide_forget() has moved the topic's record.
class ShareTopics {
 public:
  struct Entry {
    Uuid logged_id;
    ShareTopic topic;
  };

  ShareTopics(const ShareGroups& groups, std::string group, const ClusterView& cluster);

  const std::map<Uuid, Entry>& all() const { return topics_; }
  // Returns the topic. Adds records to `step` if it is new to the group, or is logged with a former id.
  const ShareTopic& set_up(const TopicShape& shape, const NewUuid& new_uuid, Burial& step);
  bool remove(const Uuid& id, Burial& step);  // false if the group does not have the topic

 private:
  const std::string group_;
  std::map<Uuid, Entry> topics_;
};

}  // namespace millrace::coordinator
