broker_library(http/server COLD
  SRCS chunked_body.cc message.cc server.cc
  TESTS message_test.cc server_test.cc
  DEPS io
  TEST_DEPS io/sim)

file(GLOB seeds ${CMAKE_SOURCE_DIR}/tests/data/http_fuzz/*)
millrace_fuzzer(http_fuzz SRCS http_fuzz_test.cc LIBS broker_http_server broker_io_sim SEEDS ${seeds})
