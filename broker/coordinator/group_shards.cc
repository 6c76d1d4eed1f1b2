#include "broker/coordinator/group_shards.h"

#include "broker/coordinator/group_shard.h"
#include "broker/coordinator/shard_table_functions.h"

template class millrace::machine::ShardTableOf<millrace::coordinator::GroupShard, millrace::coordinator::GroupErrc>;
