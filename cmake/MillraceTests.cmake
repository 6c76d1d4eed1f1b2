# Registers tests with ctest. tests/run.py selects them by their labels, and builds only the files that they require.

# The clients are packages of Debian's Python. Another Python that is first in PATH does not find them.
find_program(DEBIAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/tests/own-network RESULT_VARIABLE millrace_shares_network ERROR_QUIET)

#   millrace_test(NAME TIMEOUT LABEL... COMMAND words... [NEEDS targets...] [ENV NAME=VALUE...] [LOCKS names...]
#                 [FIXTURES names...] [OWN_NETWORK] [LOW_PRIORITY] [PROPERTIES name value...])
#
# TIMEOUT       in seconds. Tests with a longer timeout start first
# LABEL         at least one lane: quick, gate, or the label of a part in tests/lanes.py. The calling folder is a label, too
# COMMAND       may begin with a target. It runs at the top of the checkout
# NEEDS         further targets that the command uses
# LOCKS         two tests with the same lock never run at the same time
# FIXTURES      are set up by other tests first
# OWN_NETWORK   the test uses default ports, such as 9092. It gets a network of its own if the system allows that.
#               Otherwise such tests run one at a time
# LOW_PRIORITY  the test only computes, and uses the time for which other tests wait
function(millrace_test name timeout)
  cmake_parse_arguments(PARSE_ARGV 2 ARG "OWN_NETWORK;LOW_PRIORITY" "" "COMMAND;NEEDS;ENV;LOCKS;FIXTURES;PROPERTIES")
  if(NOT ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "The test ${name} has no lane. Its labels must come before the first keyword.")
  endif()
  list(POP_FRONT ARG_COMMAND program)
  if(TARGET ${program})
    list(APPEND ARG_NEEDS ${program})
    set(program ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${program}>)
  endif()
  set(launchers "")
  if(ARG_OWN_NETWORK AND millrace_shares_network)
    list(APPEND ARG_LOCKS port_9092)
  elseif(ARG_OWN_NETWORK)
    list(APPEND launchers own-network)
  endif()
  if(ARG_LOW_PRIORITY)
    list(APPEND launchers low-priority)
  endif()
  if(MILLRACE_SANITIZE)
    list(APPEND launchers sanitized)
    math(EXPR timeout "4 * ${timeout}")  # Sanitizers make a test up to twenty times as slow.
  endif()
  list(TRANSFORM launchers PREPEND ${CMAKE_SOURCE_DIR}/tests/)
  list(TRANSFORM ARG_NEEDS REPLACE ".+" "$<TARGET_FILE:\\0>")
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE folder)
  add_test(NAME ${name} COMMAND ${launchers} ${program} ${ARG_COMMAND} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS "${folder};${ARG_UNPARSED_ARGUMENTS}" TIMEOUT ${timeout} COST ${timeout} SKIP_RETURN_CODE 77
    REQUIRED_FILES "${ARG_NEEDS}" RESOURCE_LOCK "${ARG_LOCKS}" FIXTURES_REQUIRED "${ARG_FIXTURES}"
    ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};${ARG_ENV}" ${ARG_PROPERTIES})
endfunction()

#   python_test(STEM TIMEOUT LABEL... [AS NAME] [CASES words...] [NO_PROGRAMS] [arguments of millrace_test()...])
#
# registers STEM_test.py of the calling folder as FOLDER.STEM, or as FOLDER.NAME. CASES are passed to unittest. The test
# needs `millrace` and the broker, unless it has NO_PROGRAMS.
function(python_test stem timeout)
  cmake_parse_arguments(PARSE_ARGV 2 ARG NO_PROGRAMS AS CASES)
  cmake_path(GET CMAKE_CURRENT_SOURCE_DIR FILENAME folder)
  if(NOT ARG_AS)
    string(REGEX REPLACE "^(${folder}|millrace)_" "" ARG_AS ${stem})
  endif()
  set(needs NEEDS millrace millrace-broker)
  if(ARG_NO_PROGRAMS)
    set(needs "")
  endif()
  millrace_test(${folder}.${ARG_AS} ${timeout} ${ARG_UNPARSED_ARGUMENTS} ${needs}
    COMMAND ${DEBIAN_PYTHON} -B -m tests.${folder}.${stem}_test -v ${ARG_CASES})
endfunction()
