# Preloads huge_pages.cc into GCC, which then compiles faster. The build also works without it.
add_library(huge_pages OBJECT EXCLUDE_FROM_ALL cmake/huge_pages.cc)  # every preset has it, for clang-tidy

# LD_PRELOAD cannot name a path with a space or a colon.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_CROSSCOMPILING AND NOT CMAKE_BINARY_DIR MATCHES "[ :]")
  block(PROPAGATE CMAKE_CXX_COMPILER_LAUNCHER)
    set(source ${CMAKE_CURRENT_LIST_DIR}/huge_pages.cc)
    set(library ${CMAKE_BINARY_DIR}/huge_pages.so)
    if("${source}" IS_NEWER_THAN ${library})
      execute_process(COMMAND ${CMAKE_CXX_COMPILER} -shared -fPIC -fno-exceptions -Wl,--as-needed -o ${library} ${source})
    endif()
    if(EXISTS ${library})
      list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env LD_PRELOAD=${library})
    endif()
  endblock()
endif()
