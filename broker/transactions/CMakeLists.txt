broker_library(transactions COLD
  SRCS
    commit_gate.cc
    decide_add.cc
    decide_admin.cc
    decide_end.cc
    decide_init.cc
    decide_upkeep.cc
    pending_command.cc
    transaction.cc
    transaction_config.cc
    transaction_coordinator.cc
    transaction_records.cc
    transaction_shard.cc
    transaction_shard_markers.cc
    transactions.cc
  TESTS
    transaction_coordinator_test.cc
    transaction_history_test.cc
    transaction_limits_test.cc transactions_test.cc
  DEPS machine/shards
  TEST_DEPS io/sim)
