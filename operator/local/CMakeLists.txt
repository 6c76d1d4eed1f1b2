operator_library(local
  SRCS
    node.cc
    object_files.cc
    object_rules.cc
    pod_command.cc
    pod_ports.cc
    pod_volumes.cc
    pods.cc
    private_file.cc
    process_log.cc
    stateful_sets.cc
    store.cc
    store_watch.cc
    store_write.cc
  TESTS
    http_probe_test.cc
    pod_command_test.cc
    pod_names_test.cc
    pods_test.cc
    process_log_test.cc
    store_crash_test.cc
    store_test.cc
  APART stateful_sets.cc
  DEPS kube broker/http
  TEST_DEPS broker/io/sim api)
