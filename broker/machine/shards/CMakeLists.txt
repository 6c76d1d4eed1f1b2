broker_library(machine/shards COLD
  SRCS
    pattern.cc
  TESTS
    pattern_test.cc
  DEPS machine protocol
  LIBS millrace_re2)
