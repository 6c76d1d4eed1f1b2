#pragma once

#include <cstdint>
#include <string>

#include "broker/base/result.h"
#include "broker/groups/state/share_groups.h"
#include "broker/machine/record.h"

namespace millrace::coordinator {

// The records of share groups in __consumer_offsets. The first three have Kafka's format.
//
//   type  key                         value
//   10    group, member               ShareProfile
//   11    group                       the group's epoch
//   14    group, member               ShareAssignment
//   8193  group, topic id             ShareTopic
//   8194  table of heads, partition   StoredShareHead
//   8195  table of pages, index       SharePage::data

// A null value, the epoch 0 and a page without data each make a tombstone.
machine::Record share_epoch_record(const std::string& group, Epoch epoch);
machine::Record share_profile_record(const std::string& group, const std::string& member, const ShareProfile* profile);
machine::Record share_assignment_record(const std::string& group, const std::string& member,
                                        const ShareAssignment* assignment);
machine::Record share_topic_record(const std::string& group, const Uuid& id, const ShareTopic* topic);
machine::Record share_head_record(const Uuid& table, PartitionIndex partition, const StoredShareHead* stored);
machine::Record share_page_record(const Uuid& table, const SharePage& page);

bool is_share_record(const machine::Record& record);
// Errors, after which nothing has changed: malformed, or unsupported_version for other types and for newer values.
Status apply_share_record(ShareGroups& groups, const machine::Record& record);

}  // namespace millrace::coordinator
