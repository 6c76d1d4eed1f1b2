#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/groups/state/consumer_group.h"
#include "broker/machine/record.h"

namespace millrace::coordinator {

// The records of a ConsumerGroup in __consumer_offsets, in Kafka's format.
//
//   type  key                 value
//   3     group               ConsumerGroup::Version
//   5     group, member       Profile
//   6     group               ConsumerGroup::Assigned
//   7     group, member       the member's target
//   8     group, member       Holding
//   16    group, expression   PatternMatches

// Returns the records that turn `before` into `after`. Skips the parts that both share.
std::vector<machine::Record> records_between(const std::string& group, const ConsumerGroup& before,
                                             const ConsumerGroup& after);
size_t target_bytes(const std::string& group, const std::string& member, const Partitions& target);  // in a batch

struct ConsumerRecord {
  std::string group;
  std::function<void(ConsumerGroup&)> apply;
};
// Errors: malformed, or unsupported_version for other types and for newer values.
Result<ConsumerRecord> read_consumer_record(const machine::Record& record);

}  // namespace millrace::coordinator
