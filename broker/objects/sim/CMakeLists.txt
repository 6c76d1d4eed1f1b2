broker_library(objects/sim COLD
  SRCS sim_store.cc
  TESTS sim_store_test.cc
  DEPS io/sim objects)
