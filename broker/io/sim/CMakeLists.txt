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

# libFuzzer program, as those of broker/protocol.
if(MILLRACE_FUZZ)
  add_executable(http_fuzz http_fuzz.cc)
  target_link_libraries(http_fuzz PRIVATE broker_io_sim)
  target_link_options(http_fuzz PRIVATE -fsanitize=fuzzer)
  file(COPY ${CMAKE_SOURCE_DIR}/tests/data/http_fuzz DESTINATION ${CMAKE_BINARY_DIR}/corpus)
endif()
