#pragma once

#include "broker/mirror/control/watch.h"

// Reads the groups of a source.
namespace millrace::mirror {

struct ReadGroup {
  bool is_share = false;
  bool has_members = false;
  bool is_selected = false;  // Other groups are read only for the status, so their errors do not count.
  bool is_read = false;
  bool is_settled = true;  // so it has no other offsets in these topics
  std::map<PartitionId, SourceGroup::Commit> commits{};
  std::map<PartitionId, int64_t> lags{};  // of a share group, if the source tells them
};

// The controller reads the groups of all mirrors, and a tenant chooses what its source answers.
inline constexpr size_t kGroupBytesOfTenantMax = 32 << 20;

struct GroupReading {
  std::map<std::string_view, const MirroredTopic*> topics;  // whose offsets count, by name
  const std::set<Uuid>& final;                              // see follow_groups()
  std::map<std::string, ReadGroup> groups{};
  Status outcome = ok();
  size_t bytes_left = SIZE_MAX;  // of memory for `groups`
};

// Reads all groups that the source lists. A source hides the groups that the mirror may not describe, so it also asks
// for each of the `expected` ones that is missing. Their values tell whether they are share groups.
Task<Done> read_groups(const Watch& watch, Source& source, const SourceView& view,
                       const std::map<std::string, bool>& expected, GroupReading& reading);

}  // namespace millrace::mirror
