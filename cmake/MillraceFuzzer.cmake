#   millrace_fuzzer(NAME SRCS sources… [LIBS libraries…] [SEEDS files…])
#
# defines the program NAME from sources with LLVMFuzzerTestOneInput(). Its corpus is the folder corpus/NAME of the build
# directory, which gets the files SEEDS. The preset `fuzz` links it with libFuzzer, for the test fuzz.NAME. In other
# builds, the program runs each input of the corpus once, as the test replay.NAME.
function(millrace_fuzzer name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "SRCS;LIBS;SEEDS")
  set(corpus ${CMAKE_BINARY_DIR}/corpus/${name})
  file(COPY ${ARG_SEEDS} DESTINATION ${corpus})
  if(MILLRACE_FUZZ)
    add_executable(${name} ${ARG_SRCS})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    millrace_test(fuzz.${name} 0 fuzz COMMAND tests/fuzz/fuzz ${name} NEEDS ${name})  # The fuzzer limits its own time.
  else()
    millrace_test_program(${name} ${ARG_SRCS})
    target_link_libraries(${name} PRIVATE fuzz_replay)
    millrace_test(replay.${name} 300 gate COMMAND ${name} ${corpus})
  endif()
  target_link_libraries(${name} PRIVATE ${ARG_LIBS})
endfunction()
