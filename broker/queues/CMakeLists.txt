broker_library(queues
  SRCS
    batch_reader.cc dead_letters.cc due_times.cc epoch_history.cc log_batch.cc response_batches.cc share_partition.cc
    share_partition_fetch.cc share_partition_locks.cc unfinished_records.cc
  TESTS
    dead_letters_test.cc share_log_test.cc share_partition_test.cc share_random_test.cc share_scheduling_test.cc
    unfinished_records_test.cc
  LONG Random* *million*
  DEPS groups storage
  TEST_DEPS io/sim)
