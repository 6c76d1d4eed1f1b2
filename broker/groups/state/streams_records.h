#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/groups/state/streams_group.h"
#include "broker/machine/record.h"

namespace millrace::coordinator::streams {

// The records of a streams group in __consumer_offsets, in Kafka's format.
//
//   type  key             value
//   17    group           Group::Version
//   19    group, member   Profile
//   20    group           Group::Assigned
//   21    group, member   the member's target
//   22    group, member   Holding
//   23    group           Topology
bool is_record_type(int16_t type);

// Returns the records that turn `before` into `after`. Skips the parts that both share.
std::vector<machine::Record> records_between(const std::string& group, const Group& before, const Group& after);

struct Update {
  std::string group;
  std::function<void(Group&)> apply;
};
// The record must have one of the types above. Errors: malformed, or unsupported_version for a newer value.
Result<Update> read_update(const machine::Record& record);

}  // namespace millrace::coordinator::streams
