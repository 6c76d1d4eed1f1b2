add_library(fuzz_replay STATIC EXCLUDE_FROM_ALL replay.cc)
target_compile_options(fuzz_replay PRIVATE ${millrace_test_options})
