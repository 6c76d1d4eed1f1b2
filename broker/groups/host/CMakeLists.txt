broker_library(groups/host COLD KIND node
  SRCS
    group_host.cc group_lag.cc group_view.cc replica_racks.cc
  TESTS
    group_host_failure_test.cc group_host_test.cc group_lag_test.cc group_view_test.cc
  DEPS groups machine/host security
  TEST_DEPS io/sim)
