# The pages of docs/reference that are written from the code: cmake --build --preset release --target manual.
millrace_unit_program(manual_pages configuration_page.cc main.cc markdown.cc metrics_page.cc)
target_link_libraries(manual_pages PRIVATE broker_app broker_io_sim operator_app)
set(cli_page ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cli_page.py $<TARGET_FILE:millrace> ${CMAKE_SOURCE_DIR}/docs/reference/cli.md)

add_custom_target(manual COMMAND manual_pages ${CMAKE_SOURCE_DIR}/docs/reference COMMAND ${cli_page} DEPENDS millrace)
add_test(NAME manual.cli COMMAND ${cli_page} --check)
set_tests_properties(manual.cli PROPERTIES LABELS local TIMEOUT 120)
add_test(NAME manual COMMAND ${millrace_unit_prefix}manual_pages --check ${CMAKE_SOURCE_DIR}/docs/reference)
set_tests_properties(manual PROPERTIES LABELS unit TIMEOUT 60 FIXTURES_REQUIRED test_programs)
millrace_check(unit manual manual_pages ${CMAKE_SOURCE_DIR}/docs/reference/configuration.md ${CMAKE_SOURCE_DIR}/docs/reference/metrics.md)

# The commands of the README and the quick start.
add_test(NAME manual.commands COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py -v)
set_tests_properties(manual.commands PROPERTIES LABELS local RESOURCE_LOCK "${default_ports}" SKIP_RETURN_CODE 77 TIMEOUT 600 COST 100
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
