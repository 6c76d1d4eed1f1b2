operator_library(connect
  PARTS rest kafka workers connectors run
  SRCS
    rest/client.cc rest/redactor.cc
    connectors/change.cc connectors/decide.cc connectors/placeholders.cc connectors/observed_group.cc
    run/connect_kind.cc run/connector_kind.cc run/groups.cc run/poller.cc run/sender.cc
    kafka/connector_names.cc kafka/facts.cc kafka/permissions.cc kafka/sink_lags.cc kafka/used_topics.cc
    workers/config_files.cc workers/credentials.cc workers/group_names.cc workers/login.cc workers/objects.cc workers/observed.cc
    workers/plugins.cc workers/revisions.cc workers/report.cc workers/rest_keys.cc
    workers/rollout.cc workers/worker_pod.cc workers/workers.cc
  TESTS
    kafka/facts_test.cc kafka/permissions_test.cc
    rest/client_test.cc rest/redactor_test.cc
    connectors/decide_test.cc run/kinds_test.cc
    workers/group_names_test.cc workers/recovery_test.cc workers/rollout_test.cc workers/workers_test.cc
  DEPS controller kube/http
  LIBS millrace_re2
  TEST_DEPS local sim broker/io/posix broker/io/sim)
