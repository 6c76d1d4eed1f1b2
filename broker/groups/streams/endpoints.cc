#include "broker/groups/streams/endpoints.h"

#include <map>
#include <set>

#include "broker/base/crc32c.h"
#include "broker/protocol/writer.h"

namespace millrace::coordinator::streams {

Endpoints find_endpoints(const Group& group, const Layout& layout) {
  using Served = std::map<std::pair<Role, std::string_view>, std::set<int32_t>>;  // partitions, by role and topic
  std::map<Endpoint, Served> all;
  for (const auto& [id, member] : group.members()) {
    if (!member->profile().endpoint) continue;
    Served& served = all[*member->profile().endpoint];
    for (const auto& [task, since] : member->holding().assigned) {
      if (!layout.has(task)) continue;
      for (const std::string& topic : layout.subtopologies.at(task.subtopology).inputs) {
        if (task.partition < layout.partitions.at(topic)) served[{task.role, topic}].insert(task.partition);
      }
    }
  }
  Endpoints endpoints;
  protocol::Writer writer;
  for (const auto& [endpoint, served] : all) {
    auto& entry = endpoints.entries.emplace_back();
    entry.user_endpoint = {endpoint.first, endpoint.second};
    for (const auto& [key, partitions] : served) {
      auto& list = key.first == Role::active ? entry.active_partitions : entry.standby_partitions;
      list.push_back({std::string(key.second), {partitions.begin(), partitions.end()}});
    }
    entry.encode(writer, 0);
  }
  if (!all.empty()) endpoints.epoch = static_cast<int32_t>(crc32c(writer.take_bytes().view()) >> 1);
  return endpoints;
}

}  // namespace millrace::coordinator::streams
