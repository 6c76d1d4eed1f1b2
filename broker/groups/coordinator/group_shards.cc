#include "broker/groups/coordinator/group_shards.h"

#include "broker/groups/coordinator/group_shard.h"
#include "broker/machine/shards/shard_table_functions.h"

template class millrace::machine::ShardTableOf<millrace::coordinator::GroupShard, millrace::coordinator::GroupErrc>;
