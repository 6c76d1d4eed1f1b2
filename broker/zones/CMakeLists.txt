broker_library(zones COLD
  SRCS consumer_totals.cc zone_accounts.cc zone_map.cc
  HOT client_meter.cc
  TESTS zone_accounts_test.cc
  DEPS replication server
  TEST_DEPS io/sim)
