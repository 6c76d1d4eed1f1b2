operator_library(cli
  SRCS brokers.cc cluster_command.cc command_line.cc completion.cc consume.cc global_options.cc
    group_view.cc kafka_configs.cc kafka_console.cc kafka_groups.cc kafka_options.cc kafka_topics.cc line_reader.cc
    local_cluster.cc manifests.cc meter.cc mistakes.cc outcomes.cc position.cc produce.cc progress.cc record_text.cc
    run.cc session.cc settings.cc state_dir.cc table.cc text.cc topic_view.cc verbs_config.cc verbs_convert.cc
    verbs_down.cc verbs_group.cc verbs_look.cc verbs_objects.cc verbs_records.cc verbs_status.cc verbs_topic.cc
    verbs_topic_describe.cc verbs_up.cc views.cc verbs_slow.cc client_settings.cc
  TESTS changes_test.cc cli_test.cc command_line_test.cc completion_test.cc convert_test.cc kafka_options_test.cc record_text_test.cc
    text_test.cc client_settings_test.cc
  DEPS app convert local tools
  LIBS PkgConfig::httplib
  TEST_DEPS sim broker/io/sim)
add_executable(millrace main.cc)
target_link_libraries(millrace PRIVATE operator_cli)
millrace_compile_as(operator millrace)
millrace_split_symbols(millrace)
# The operator and the plugin of kubectl are the same file by other names (main.cc, command_line.cc).
add_custom_command(TARGET millrace POST_BUILD VERBATIM
  COMMAND ${CMAKE_COMMAND} -E create_symlink millrace ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/millrace-operator
  COMMAND ${CMAKE_COMMAND} -E create_symlink millrace ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/kubectl-millrace)
