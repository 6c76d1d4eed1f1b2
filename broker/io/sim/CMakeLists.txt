broker_library(io/sim
  SRCS
    sim_disk.cc
    sim_event_loop.cc
    sim_file_system.cc
    sim_network.cc
    sim_process.cc
  TESTS
    cached_reads_test.cc
    sim_file_system_test.cc
    sim_network_test.cc
  DEPS io)
