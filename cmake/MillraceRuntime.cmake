# Requires the compiler's version, and ships GCC's runtime with the programs, because Debian's is too old for them.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
  message(FATAL_ERROR "Millrace needs Clang 22 or later, but found ${CMAKE_CXX_COMPILER_VERSION}. Set CC=clang-22 and CXX=clang++-22.")
endif()
if(CMAKE_CROSSCOMPILING)  # Debian's cross compiler is the only one for its libraries.
  return()
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Millrace needs GCC 16 or later, but found ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Put it or clang++-22 on PATH, and remove ${CMAKE_BINARY_DIR}.")
endif()

# Debian's C++ libraries load this copy too, so a process has only one runtime.
set(millrace_runtime ${CMAKE_BINARY_DIR}/lib/millrace)
file(MAKE_DIRECTORY ${millrace_runtime})
foreach(name libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name} OUTPUT_VARIABLE library
                  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${library} library)
  if("${library}" IS_NEWER_THAN ${millrace_runtime}/${name})
    execute_process(COMMAND ${CMAKE_OBJCOPY} --strip-unneeded ${library} ${millrace_runtime}/${name} COMMAND_ERROR_IS_FATAL ANY)
  endif()
endforeach()
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -E -dM -x c++ -include version /dev/null OUTPUT_VARIABLE macros COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCH "_GLIBCXX_RELEASE ([0-9]+)" _ "${macros}")
file(WRITE ${CMAKE_BINARY_DIR}/runtime-version.txt ${CMAKE_MATCH_1})  # for the bill of materials
set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
set(CMAKE_INSTALL_RPATH "$ORIGIN/../lib/millrace")
if(MILLRACE_SANITIZE)  # The sanitizers' libraries are not shipped.
  cmake_path(GET library PARENT_PATH folder)
  list(APPEND CMAKE_INSTALL_RPATH ${folder})
endif()
install(DIRECTORY ${millrace_runtime} DESTINATION lib)
