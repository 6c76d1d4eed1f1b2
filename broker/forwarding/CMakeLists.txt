broker_library(forwarding COLD KIND node
  SRCS
    forwarding.cc peer_route.cc
  TESTS
    peer_route_test.cc
  DEPS control security
  TEST_DEPS io/sim)
