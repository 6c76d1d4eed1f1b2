cli_library(app
  SRCS command_line.cc completion.cc global_options.cc mistakes.cc verbs.cc version.cc
  TESTS command_line_test.cc completion_test.cc
  DEPS bench connectors local schemas scripts
  TEST_DEPS operator/sim broker/io/sim)
add_executable(millrace main.cc)
target_link_libraries(millrace PRIVATE cli_app)
millrace_compile_as(operator millrace)
millrace_split_symbols(millrace)
# The operator and the plugin of kubectl are the same file by other names (main.cc, command_line.cc).
add_custom_command(TARGET millrace POST_BUILD VERBATIM
  COMMAND ${CMAKE_COMMAND} -E create_symlink millrace ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/millrace-operator
  COMMAND ${CMAKE_COMMAND} -E create_symlink millrace ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/kubectl-millrace)
