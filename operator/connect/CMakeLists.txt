operator_library(connect
  PARTS rest kafka workers connectors run
  SRCS
    rest/client.cc rest/redactor.cc
    connectors/placeholders.cc
  TESTS
    rest/client_test.cc rest/redactor_test.cc
  DEPS controller kube/http
  TEST_DEPS local sim broker/io/sim)
