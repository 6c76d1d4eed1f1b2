cli_library(objects BUILT_IN app
  SRCS broker_pages.cc manifests.cc object_command.cc run.cc verbs_convert.cc verbs_look.cc verbs_objects.cc
    connect_views.cc verbs_plan.cc verbs_slow.cc
  TESTS cli_test.cc convert_test.cc
  DEPS convert session
  TEST_DEPS operator/sim broker/io/sim)
