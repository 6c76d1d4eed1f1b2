operator_library(connect
  PARTS rest kafka workers connectors run
  SRCS
    rest/client.cc rest/redactor.cc
    connectors/change.cc connectors/decide.cc connectors/health.cc connectors/placeholders.cc connectors/situation.cc
    run/connectors_pass.cc run/group_runner.cc run/inventory.cc run/poller.cc run/record.cc run/sender.cc run/supervisor.cc
  TESTS
    rest/client_test.cc rest/redactor_test.cc
  DEPS controller kube/http
  TEST_DEPS local sim broker/io/sim)
