#   millrace_check(GROUP NAME TARGET [DATA...])
#
# declares a program for tests/lint/programs.py, which builds and runs it only if its inputs have changed. GROUP is unit,
# fuzz or simulation. DATA are the absolute paths of files or folders that the program reads.
file(WRITE ${CMAKE_BINARY_DIR}/checks.tsv "")
function(millrace_check group name target)
  set(row ${group} ${name} ${target})
  foreach(path ${CMAKE_CURRENT_SOURCE_DIR} ${ARGN})
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    list(APPEND row ${path})
  endforeach()
  list(JOIN row "\t" line)
  file(APPEND ${CMAKE_BINARY_DIR}/checks.tsv "${line}\n")
endfunction()
