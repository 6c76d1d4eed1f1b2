cli_library(mirrors BUILT_IN app
  SRCS mirror_client.cc mirror_options.cc mirror_view.cc verbs_mirror.cc
  DEPS session)
