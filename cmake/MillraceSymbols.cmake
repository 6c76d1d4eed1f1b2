# millrace_split_symbols(PROGRAM) moves the debug symbols of a program to PROGRAM.debug in the same folder, where gdb,
# addr2line and perf find them. Without that file, backtraces still name functions.
function(millrace_split_symbols program)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
    return()
  endif()
  set(symbols ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${program}.debug)
  add_custom_command(TARGET ${program} POST_BUILD BYPRODUCTS ${symbols} VERBATIM
    COMMAND ${CMAKE_OBJCOPY} --only-keep-debug $<TARGET_FILE:${program}> ${symbols}
    COMMAND ${CMAKE_OBJCOPY} --strip-debug --add-gnu-debuglink=${symbols} $<TARGET_FILE:${program}>)
  millrace_test(symbols.${program} 120 gate COMMAND cmake/check_symbols $<TARGET_FILE:${program}> NEEDS ${program})
endfunction()
