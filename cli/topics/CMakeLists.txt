cli_library(topics BUILT_IN app
  SRCS topic_notes.cc topic_view.cc verbs_config.cc verbs_topic.cc verbs_topic_describe.cc verbs_trash.cc verbs_trim.cc
  DEPS session)
