cli_library(connectors BUILT_IN app
  SRCS connector_offsets.cc connector_plugins.cc connector_state.cc connector_validate.cc forwarded_rest.cc
    offset_text.cc verbs_connector.cc worker_link.cc
  TESTS offset_text_test.cc
  DEPS browse objects)
