cli_library(cluster BUILT_IN app
  SRCS health.cc partition_files.cc verbs_backup.cc verbs_cluster.cc verbs_health.cc verbs_reassign.cc
    verbs_transaction.cc
  TESTS partition_files_test.cc
  DEPS session)
