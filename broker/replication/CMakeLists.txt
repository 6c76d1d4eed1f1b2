broker_library(replication
  PARTS manager
  SRCS
    backed_up_log.cc leader_state.cc log_copy.cc mirrored_log.cc partition.cc partition_access.cc partition_cleaning.cc
    partition_config.cc partition_deletion.cc partition_flushes.cc partition_follower.cc partition_leader.cc
    partition_read.cc partition_transactions.cc tiered_log.cc
    manager/partition_manager.cc manager/partition_manager_background.cc manager/partition_manager_cleaning.cc
    manager/partition_manager_close.cc manager/partition_manager_journal.cc manager/partition_manager_open.cc
    manager/partition_manager_removal.cc manager/partition_manager_trash.cc manager/partition_table.cc
  TESTS
    leader_state_test.cc partition_copy_test.cc partition_follower_test.cc partition_test.cc partition_threads_test.cc
    manager/partition_manager_cleaning_test.cc manager/partition_manager_flushes_test.cc
    manager/partition_manager_test.cc manager/partition_manager_trash_test.cc manager/partition_scan_test.cc
    manager/partition_table_test.cc
  APART leader_state_test.cc manager/partition_manager_test.cc partition_test.cc
  DEPS storage metadata
  TEST_DEPS io/posix io/sim)
