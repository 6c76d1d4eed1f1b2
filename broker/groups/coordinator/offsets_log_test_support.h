#pragma once

#include <map>
#include <set>
#include <string>

#include "broker/groups/state/groups.h"
#include "broker/machine/shards/memory_log_test_support.h"

namespace millrace::coordinator {

using machine::Pending;
using machine::TestTimers;

// The log of one partition of __consumer_offsets, in memory.
class MemoryLog final : public machine::MemoryLog {
 public:
  Groups replay(GroupConfig config) const {
    Groups groups(config);
    for (size_t i = 0; i < records.size(); ++i) groups.apply(Offset{static_cast<int64_t>(i)}, records[i]);
    return groups;
  }
  // The same after a compaction, which leaves the last record of each key. Tombstones are gone, too.
  Groups replay_compacted(GroupConfig config) const {
    std::map<std::string, size_t> last;
    for (size_t i = 0; i < records.size(); ++i) last[std::string(records[i].key->text())] = i;
    std::set<size_t> live;
    for (const auto& [key, index] : last) {
      if (records[index].value) live.insert(index);
    }
    Groups groups(config);
    for (const size_t i : live) groups.apply(Offset{static_cast<int64_t>(i)}, records[i]);
    return groups;
  }
};

}  // namespace millrace::coordinator
