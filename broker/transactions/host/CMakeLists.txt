broker_library(transactions/host COLD KIND node
  SRCS
    epoch_doubt.cc lost_markers.cc marker_queue.cc transaction_host.cc
  HOT
    transaction_entry.cc
  TESTS
    marker_queue_test.cc transaction_entry_test.cc transaction_host_test.cc
  DEPS transactions machine/host server
  TEST_DEPS io/sim)
