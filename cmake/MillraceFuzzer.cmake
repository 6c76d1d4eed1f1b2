#   millrace_fuzzer(NAME SRCS sources… [LIBS libraries…] [SEEDS files…])
#
# defines the program NAME from sources with LLVMFuzzerTestOneInput(). Its corpus is the folder corpus/NAME of the build
# directory, which gets the files SEEDS. The preset `fuzz` links it with libFuzzer. In other builds, the program runs
# each input of the corpus once, as the test replay.NAME.
function(millrace_fuzzer name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "SRCS;LIBS;SEEDS")
  set(corpus ${CMAKE_BINARY_DIR}/corpus/${name})
  file(COPY ${ARG_SEEDS} DESTINATION ${corpus})
  millrace_check(fuzz ${name} ${name} ${ARG_SEEDS} ${CMAKE_SOURCE_DIR}/tests/data/vectors ${CMAKE_SOURCE_DIR}/broker/protocol/generator)
  if(MILLRACE_FUZZ)
    add_executable(${name} ${ARG_SRCS})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else()
    millrace_unit_program(${name} ${ARG_SRCS})
    target_link_libraries(${name} PRIVATE fuzz_replay)
    add_test(NAME replay.${name} COMMAND ${millrace_unit_prefix}${name} ${millrace_unit_build}/corpus/${name})
    set_tests_properties(replay.${name} PROPERTIES LABELS fuzz TIMEOUT 300 FIXTURES_REQUIRED test_programs)
  endif()
  target_link_libraries(${name} PRIVATE ${ARG_LIBS})
endfunction()
