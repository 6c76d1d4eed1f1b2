broker_library(io/sim
  SRCS
    sim_disk.cc
    sim_event_loop.cc
    sim_file_system.cc
    sim_network.cc
    sim_process.cc
  TESTS
    http_server_test.cc
    sim_file_system_test.cc
    sim_network_test.cc
  DEPS io)

file(GLOB seeds ${CMAKE_SOURCE_DIR}/tests/data/http_fuzz/*)
millrace_fuzzer(http_fuzz SRCS http_fuzz.cc LIBS broker_io_sim SEEDS ${seeds})
