#pragma once

#include <optional>
#include <string>
#include <variant>

#include "broker/base/result.h"
#include "broker/groups/state/group.h"
#include "broker/groups/state/offsets.h"
#include "broker/groups/state/pending_offsets.h"
#include "broker/machine/record.h"

namespace millrace::coordinator {

inline constexpr size_t kTextBytesMax = INT16_MAX;  // limit of a text in a record

// Encode and decode the records of __consumer_offsets in Kafka's own format, so that other tools can read them.
//
//   key    int16 type (0, 1: offset; 2: group; 8192: pending offset), then its fields
//   value  int16 version, then its fields; none: tombstone
//
// Offsets are written as key 1 with value 4, which has the topic's id. Fields of our own are tagged (8192 and higher),
// and other readers skip them. Groups are written as value 3. Values up to version 4 are read.
//
// Kafka keeps pending offsets as ordinary offset records in transactional batches. Here they have a type of their own,
// so that a record alone tells what it means. Kafka numbers its types upwards from 0 and will not reach 8192 soon.
// Kafka's tools and older brokers skip types that they do not know.
machine::Record offset_record(const std::string& group, const std::string& topic, PartitionIndex partition,
                              const CommittedOffset& offset);
machine::Record offset_tombstone(const std::string& group, const std::string& topic, PartitionIndex partition);
machine::Record pending_offset_record(const Producer& producer, const OffsetPlace& place, const PendingOffset& offset);
machine::Record pending_offset_tombstone(const Producer& producer, const OffsetPlace& place,
                                         const PendingOffset& offset);
machine::Record group_record(const Group& group);  // the durable state of a group, with only the chosen protocol
machine::Record group_tombstone(const std::string& group);
size_t batch_bytes(const machine::Record& record);  // its share of LogWriter::batch_bytes_max()

struct OffsetRecord {
  std::string group;
  std::string topic;
  PartitionIndex partition;
  std::optional<CommittedOffset> value;  // none: tombstone
};
struct PendingOffsetRecord {
  Producer producer;  // a tombstone has no epoch if its offset had repeats_key
  OffsetPlace place;
  std::optional<PendingOffset> value;  // none: tombstone
};
struct GroupRecord {
  std::string group;
  std::optional<Group> value;  // none: tombstone
};
// A record of consumer_records.h, or of an unknown type.
struct OtherRecord {
  int16_t type = 0;
};
using GroupLogRecord = std::variant<OffsetRecord, PendingOffsetRecord, GroupRecord, OtherRecord>;

// Errors: malformed, or unsupported_version for a value.
Result<GroupLogRecord> read_record(const machine::Record& record);

}  // namespace millrace::coordinator
