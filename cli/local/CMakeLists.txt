cli_library(local BUILT_IN app
  SRCS kafka_home.cc local_cluster.cc local_consoles.cc local_workers.cc progress.cc verbs.cc verbs_down.cc
    verbs_status.cc verbs_up.cc
  TESTS changes_test.cc
  DEPS console)
