#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/kafka_client/groups/groups.h"

namespace millrace::cli {

struct GroupLag {
  std::optional<int64_t> records;  // the sum over the partitions whose lag is known
  bool has_partitions = false;
  bool is_partial = false;  // The group's offsets or the lag of a partition could not be read.
};

// The lag of each group, in the same order: in all topics, or only in `topic`. One request covers many consumer groups.
// Groups that are not reached within `patience` count as partial.
std::vector<GroupLag> measure_group_lags(kafka_client::Cluster& cluster,
                                         const std::vector<kafka_client::GroupSummary>& groups, Duration patience,
                                         const std::string& topic = "");

}  // namespace millrace::cli
