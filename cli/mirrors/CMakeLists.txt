cli_library(mirrors BUILT_IN app
  SRCS assessment.cc mirror_client.cc mirror_options.cc mirror_view.cc proposal.cc record_samples.cc source_survey.cc
    verbs_check.cc verbs_mirror.cc
  TESTS assessment_test.cc mirror_view_test.cc
  DEPS session broker/machine/shards)
