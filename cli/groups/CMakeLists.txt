cli_library(groups BUILT_IN app
  SRCS dead_letter.cc group_lags.cc group_view.cc offset_deletion.cc redrive.cc share_settings.cc verbs_group.cc
    verbs_redrive.cc
  DEPS session)
