#include "broker/groups/coordinator/member_search.h"

#include <algorithm>
#include <set>

#include "broker/groups/state/migration.h"
#include "broker/groups/state/streams_group.h"

namespace millrace::coordinator {
namespace {

// The asking broker keeps only the beginning of a long client ID (zones::Reader::kNameBytesMax).
std::string compared_part_of(const std::string& client_id) {
  constexpr size_t kComparedBytesMax = 256;
  return client_id.substr(0, kComparedBytesMax);
}

}  // namespace

void MemberSearch::add(const std::string& host, const std::string& client_id, const std::string& topic) {
  // Members have their hosts in Kafka's format.
  consumers_["/" + host][compared_part_of(client_id)][topic].push_back(size_++);
}

const MemberSearch::ByTopic* MemberSearch::find(const std::string& client_host, const std::string& client_id) const {
  const auto host = consumers_.find(client_host);
  if (host == consumers_.end()) return nullptr;
  const auto client = host->second.find(compared_part_of(client_id));
  return client == host->second.end() ? nullptr : &client->second;
}

FoundMembers MemberSearch::run(const Groups& groups, const ClusterView& cluster) const {
  std::map<const std::vector<size_t>*, std::set<std::string>> matches;
  const auto match = [&](const ByTopic& wanted, const TopicNames& topics, const std::string& group) {
    for (const std::string& topic : topics) {
      const auto at = wanted.find(topic);
      if (at != wanted.end() && matches[&at->second].size() < kGroupsMax) matches[&at->second].insert(group);
    }
  };
  for (const auto& [id, classic] : groups.all()) {
    if (const ConsumerGroup* consumers = groups.find_consumers(id)) {
      for (const auto& [name, member] : consumers->members()) {
        const ByTopic* const wanted = find(member->profile().client_host, member->profile().client_id);
        if (wanted != nullptr) match(*wanted, consumers->topics_of(member->profile()), id);
      }
    } else if (const streams::Group* application = groups.find_streams(id)) {
      for (const auto& [name, member] : application->members()) {
        const ByTopic* const wanted = find(member->profile().client_host, member->profile().client_id);
        if (wanted != nullptr) match(*wanted, application->subscribed_topics(), id);
      }
    } else if (classic.protocol_type == kConsumerProtocolType) {
      for (const auto& [name, member] : classic.members) {
        const ByTopic* const wanted = find(member->client_host, member->client_id);
        if (wanted == nullptr || member->protocols.empty()) continue;
        if (const auto read = read_subscription(member->protocols.front().metadata, cluster))
          match(*wanted, read->topics, id);
      }
    }
  }
  FoundMembers found;
  for (const auto& [positions, ids] : matches) {
    for (const size_t position : *positions) {
      for (const std::string& id : ids) found.groups.emplace_back(position, id);
    }
  }
  std::sort(found.groups.begin(), found.groups.end());
  return found;
}

}  // namespace millrace::coordinator
