#pragma once

#include "broker/mirror/control/watch.h"

// The decisions of a truncation, in the order in which they are taken. Pure. truncation.cc carries them out.
namespace millrace::mirror {

using Cuts = std::map<PartitionIndex, Offset>;

// Returns the step to the stage `saving`, or none if no partition has halted for a cause that a truncation removes.
// Error: timed_out.
Result<std::optional<TopicStep>> start_of_truncation(const metadata::ClusterImage& image, const MirroredTopic& entry,
                                                     const Survey& survey, Timestamp surveyed_ms);

// What must happen before a topic leaves the stage `saving`.
struct TruncationPlan {
  TopicStep step;      // It names the leader epochs of the reports, and lacks the next entry.
  MirroredTopic next;  // once the records are saved
  Cuts to_save{};
  Cuts diverged{};  // The offsets of groups are lowered to these.
  bool copies_again = false;
  int64_t offsets = 0;  // in to_save
};
// Error: would_block.
Result<TruncationPlan> plan_truncation(const MirroredTopic& entry, const Survey& survey);

// Whether the saved topic has committed all that this cut must keep. The survey must have the partition's report.
bool is_saved(const MirroredTopic& entry, PartitionIndex index, const Survey& survey);

// A topic can be promoted until its truncation begins. So it must be able to finish, and to get back what it removes
// without saving. `can_copy`: the mirror is running, and reaches its source. Error: would_block.
Status check_truncation(const metadata::ClusterImage& image, const TruncationPlan& plan, bool can_copy);

// Returns the step back to the stage `copying`, once all leaders have truncated.
std::optional<TopicStep> end_of_truncation(const MirroredTopic& entry, const Survey& survey);

}  // namespace millrace::mirror
