broker_library(forwarding COLD
  SRCS
    forwarding.cc peer_route.cc
  TESTS
    peer_route_test.cc
  DEPS control security
  TEST_DEPS io/sim)
