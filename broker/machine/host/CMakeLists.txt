broker_library(machine/host
  SRCS
    partition_host.cc partition_log_writer.cc
  TESTS
    partition_log_writer_test.cc
  DEPS machine/shards replication
  TEST_DEPS io/sim)
