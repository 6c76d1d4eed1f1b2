broker_library(replication
  SRCS leader_state.cc partition.cc partition_cleaning.cc partition_config.cc partition_deletion.cc partition_flushes.cc partition_follower.cc
       partition_leader.cc
       partition_manager.cc partition_manager_background.cc partition_manager_cleaning.cc partition_manager_open.cc partition_read.cc
       log_copy.cc partition_table.cc partition_tiers.cc partition_transactions.cc refused_batches.cc
       partition_backup.cc partition_manager_close.cc partition_manager_journal.cc partition_manager_removal.cc partition_manager_trash.cc
  TESTS leader_state_test.cc partition_copy_test.cc partition_follower_test.cc partition_manager_cleaning_test.cc partition_manager_test.cc partition_table_test.cc
        partition_test.cc partition_threads_test.cc partition_manager_flushes_test.cc partition_manager_trash_test.cc
        refused_batches_test.cc
  APART leader_state_test.cc partition_manager_test.cc partition_test.cc
  DEPS storage metadata
  TEST_DEPS io/posix io/sim)
