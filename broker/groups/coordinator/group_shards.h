#pragma once

#include "broker/groups/group_errc.h"
#include "broker/machine/shards/shard_table.h"

namespace millrace::coordinator {

class GroupShard;

// The partitions of __consumer_offsets.
class ShardTable final : public machine::ShardTableOf<GroupShard, GroupErrc> {
 public:
  using ShardTableOf::ShardTableOf;
};

}  // namespace millrace::coordinator
