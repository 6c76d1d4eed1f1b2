add_library(fuzz_replay STATIC EXCLUDE_FROM_ALL replay.cc)
target_compile_options(fuzz_replay PRIVATE ${millrace_test_options})

# Each fuzzer runs for 20 seconds. libFuzzer needs clang, so the fuzzers have a build directory of their own.
get_property(fuzzers GLOBAL PROPERTY millrace_fuzzers)
compiling_test(fuzz.build fuzz nice -n 19 ${CMAKE_CURRENT_SOURCE_DIR}/fuzz build ${fuzzers})
set_tests_properties(fuzz.build PROPERTIES FIXTURES_SETUP fuzzers)
foreach(fuzzer IN LISTS fuzzers)
  add_test(NAME fuzz.${fuzzer} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fuzz run ${fuzzer})
  set_tests_properties(fuzz.${fuzzer} PROPERTIES LABELS "fuzz;slow" SKIP_RETURN_CODE 77 FIXTURES_REQUIRED fuzzers TIMEOUT 120
    RESOURCE_LOCK fuzzer COST 5000)
endforeach()
