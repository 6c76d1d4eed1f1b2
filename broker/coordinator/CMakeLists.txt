find_package(ZLIB REQUIRED)

broker_library(coordinator COLD
  SRCS
    coordinator_config.cc
    decide_admin.cc
    decide_alarm.cc
    decide_end.cc
    decide_join.cc
    decide_leave.cc
    decide_offsets.cc
    decide_sync.cc
    group.cc
    group_coordinator.cc
    group_shard.cc
    group_shard_replies.cc
    group_shard_transactions.cc
    groups.cc
    pending_offsets.cc
    records.cc
    group_shards.cc
    transition.cc
    assignors.cc
    consumer_change.cc
    consumer_group.cc
    consumer_offsets.cc
    consumer_records.cc
    decide_consumer_heartbeat.cc
    decide_mixed.cc
    group_shard_consumers.cc
    migration.cc
    pattern.cc
    reconcile.cc
  TESTS
    group_coordinator_test.cc
    group_limits_test.cc
    group_load_test.cc
    group_machine_test.cc
    group_offsets_test.cc
    group_reload_test.cc
    group_static_test.cc
    group_transactions_random_test.cc
    group_transaction_keys_test.cc group_transactions_test.cc
    records_test.cc
    assignors_test.cc
    pattern_test.cc
    consumer_group_test.cc
    consumer_offsets_test.cc
    consumer_random_test.cc
    migration_test.cc
  LONG Random*
  DEPS machine protocol
  LIBS millrace_re2
  TEST_DEPS io/sim
  TEST_LIBS ZLIB::ZLIB)
