# The pages of docs/reference that are written from the code: cmake --build --preset release --target manual.
millrace_test_program(manual_pages configuration_page.cc main.cc markdown.cc metrics_page.cc)
target_link_libraries(manual_pages PRIVATE broker_app broker_io_sim operator_app)
set(cli_page ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cli_page.py $<TARGET_FILE:millrace> ${CMAKE_SOURCE_DIR}/docs/reference/cli.md)

add_custom_target(manual COMMAND manual_pages ${CMAKE_SOURCE_DIR}/docs/reference COMMAND ${cli_page} DEPENDS millrace)
millrace_test(manual.cli 120 gate COMMAND ${cli_page} --check NEEDS millrace)
millrace_test(manual.pages 60 gate unit COMMAND manual_pages --check ${CMAKE_SOURCE_DIR}/docs/reference)

# The commands of the README and the quick start.
python_test(commands 600 quick gate OWN_NETWORK)
