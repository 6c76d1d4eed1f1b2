find_package(ZLIB REQUIRED)

broker_library(groups COLD
  PARTS state classic consumer share streams offsets coordinator
  SRCS
    coordinator_config.cc
    classic/decide_join.cc classic/decide_leave.cc classic/decide_sync.cc classic/transition.cc
    consumer/assignors.cc consumer/consumer_change.cc consumer/decide_consumer_heartbeat.cc consumer/decide_mixed.cc
    consumer/min_cost_flow.cc consumer/rack_matching.cc consumer/reconcile.cc
    coordinator/decide_admin.cc coordinator/decide_alarm.cc coordinator/group_coordinator.cc coordinator/group_shard.cc
    coordinator/group_shard_consumers.cc coordinator/group_shard_replies.cc coordinator/group_shard_transactions.cc
    coordinator/group_shard_share.cc coordinator/group_shard_streams.cc coordinator/group_shards.cc
    coordinator/member_search.cc
    offsets/consumer_offsets.cc offsets/decide_end.cc offsets/decide_offsets.cc
    share/decide_share_admin.cc share/decide_share_alarm.cc share/decide_share_heartbeat.cc share/decide_share_state.cc
    share/share_assignor.cc share/share_topics.cc
    state/consumer_group.cc state/consumer_records.cc state/group.cc state/groups.cc state/migration.cc
    state/pending_offsets.cc state/records.cc state/share_groups.cc state/share_records.cc
    state/streams_group.cc state/streams_records.cc
    streams/decide_streams_group.cc streams/decide_streams_heartbeat.cc streams/endpoints.cc streams/sticky_assignor.cc
    streams/streams_change.cc streams/streams_offsets.cc streams/topology.cc
  TESTS
    classic/group_machine_test.cc classic/group_static_test.cc
    consumer/assignors_test.cc consumer/consumer_group_test.cc consumer/consumer_random_test.cc
    consumer/rack_matching_test.cc
    coordinator/group_coordinator_test.cc coordinator/group_limits_test.cc coordinator/group_load_test.cc
    coordinator/group_reload_test.cc
    offsets/consumer_offsets_test.cc offsets/group_offsets_test.cc offsets/group_transaction_keys_test.cc
    offsets/group_transactions_random_test.cc offsets/group_transactions_test.cc
    share/share_assignor_test.cc share/share_group_test.cc share/share_random_test.cc share/share_state_test.cc
    state/migration_test.cc state/records_test.cc
    streams/sticky_assignor_test.cc streams/streams_group_test.cc streams/streams_random_test.cc
    streams/topology_test.cc
  LONG Random*
  DEPS machine/shards
  TEST_DEPS io/sim
  TEST_LIBS ZLIB::ZLIB)
