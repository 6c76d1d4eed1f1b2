# main of all unit test programs, which lie beside the code they test.
add_library(unit_main STATIC EXCLUDE_FROM_ALL main.cc sample.cc source_dir.cc)
set_source_files_properties(source_dir.cc PROPERTIES COMPILE_DEFINITIONS MILLRACE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
target_link_libraries(unit_main PUBLIC broker_base GTest::gtest GTest::gmock)
target_compile_options(unit_main PRIVATE ${millrace_test_options})
