#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/groups.h"

namespace millrace::coordinator {

struct FoundMembers {
  bool is_complete = true;                               // false: the groups could not be read
  std::vector<std::pair<size_t, std::string>> groups{};  // the position of a consumer, and a group of it
};

// Finds the groups of consumers, of which Fetch requests reveal only the address, the client ID and a topic. Covers
// classic groups, consumer groups and streams groups. Threads may share it once all consumers are added.
class MemberSearch {
 public:
  static constexpr size_t kGroupsMax = 2;  // for one consumer, which is enough to show that its group is ambiguous

  void add(const std::string& host, const std::string& client_id, const std::string& topic);
  // Looks at every member once.
  FoundMembers run(const Groups& groups, const ClusterView& cluster) const;

 private:
  using ByTopic = std::map<std::string, std::vector<size_t>>;  // positions
  const ByTopic* find(const std::string& client_host, const std::string& client_id) const;

  std::map<std::string, std::map<std::string, ByTopic>> consumers_;  // by host and client ID
  size_t size_ = 0;
};

}  // namespace millrace::coordinator
