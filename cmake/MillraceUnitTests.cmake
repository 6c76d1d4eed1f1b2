# Says which build makes the programs of the unit tests.
#
# GCC needs twice as long as Clang to compile tests. The release build therefore leaves its unit tests to the preset
# release-tests, which compiles them as the development build does, and links them with the release build's libraries.
set(MILLRACE_UNIT_PRESET "" CACHE STRING "Preset that builds the unit tests of this build, if it does not build them itself")
set(MILLRACE_LIBRARIES_FROM "" CACHE PATH "Directory of another build, whose libraries this build links instead of compiling them")
add_custom_target(unit_programs)

# A test's command is the name of its program after millrace_unit_prefix.
if(MILLRACE_UNIT_PRESET)
  set(millrace_unit_build ${CMAKE_SOURCE_DIR}/build/${MILLRACE_UNIT_PRESET})
  set(millrace_unit_prefix ${millrace_unit_build}/tests/)
else()
  set(millrace_unit_build ${CMAKE_BINARY_DIR})
  set(millrace_unit_prefix "")
endif()

# Defines a test program that MILLRACE_UNIT_PRESET builds. This build then makes it only when it is named as a target.
function(millrace_unit_program name)
  millrace_test_program(${name} ${ARGN})
  add_dependencies(unit_programs ${name})
  if(MILLRACE_UNIT_PRESET)
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endfunction()

# Defines an empty library that stands for the library of the same name in MILLRACE_LIBRARIES_FROM.
function(millrace_prebuilt_library target)
  if(NOT MOLD)
    message(FATAL_ERROR "MILLRACE_LIBRARIES_FROM needs the linker mold, which is not installed")
  endif()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/prebuilt.cc CONTENT "")
  add_library(${target} STATIC ${CMAKE_BINARY_DIR}/prebuilt.cc)
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_BINARY_DIR BASE_DIRECTORY ${CMAKE_BINARY_DIR} OUTPUT_VARIABLE folder)
  set(archive ${MILLRACE_LIBRARIES_FROM}/${folder}/lib${target}.a)
  # As an option, the archive comes before the test's objects, so mold keeps its optimized copies of inline functions.
  target_link_options(${target} INTERFACE ${archive})
  set_target_properties(${target} PROPERTIES INTERFACE_LINK_DEPENDS ${archive})
endfunction()
