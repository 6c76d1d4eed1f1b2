# One CMake target per source folder.
#
#   broker_library(storage SRCS log.cc … TESTS log_test.cc … DEPS io protocol [LIBS ZLIB::ZLIB …])
#   operator_library(plan  SRCS …        TESTS …             DEPS desired broker/io)
#   cli_library(topics     SRCS …        TESTS …             DEPS session BUILT_IN app)
#
# The first line defines, for the calling folder:
#   broker_storage            the library
#   broker_storage_test       the test program
#   layering.broker/storage   a test that fails for includes that DEPS does not allow, with file and line
#   headers_broker_storage    a target that compiles each header alone
#
# PARTS      subfolders that belong to this library. Each may include the earlier ones and the folder's own headers. The
#            folder's own sources, and all tests, may include every part
# SRCS       sources; a folder with headers only has none
# TESTS      sources of the test program
# HOT_TESTS  further sources of the test program, in which long cases spend their time. The development build optimizes them
# LONG       patterns of gtest for long cases that start no thread. ThreadSanitizer leaves them out: it finds no race in
#            them, and makes them forty times as slow
# DEPS       folders that this one may include, with their own DEPS: `io` in the same tree, `broker/io` in another
# TEST_DEPS  folders that only *_test.cc and *_test_support.h may include, such as io/sim
# LIBS       external packages, also for the tests and for folders that depend on this one
# TEST_LIBS  external packages for the tests only
# BUILT_IN   a later folder of the same tree that depends on this one. SRCS and TESTS are compiled in its batches, because
#            each unit repeats the same templates, and small folders would have a unit each. DEPS still limits the
#            includes of SRCS, but TESTS may include what the tests of that folder may. Neither folder can have APART
# APART      sources that are compiled alone, because they define the same local name as another source
# COLD       the folder gets less optimization, because Produce, Fetch and replication do not run its code. All folders
#            of the operator and the command are cold
# HOT        further sources of a cold folder, which are fully optimized
# KIND       the precompiled header, if it is not the tree's: node for the top folders of the broker, and operator for
#            folders of the command that do not use CLI11

# Defines a program that only tests run, in build/PRESET/tests. mold links each in a fraction of a second.
function(millrace_test_program name)
  add_executable(${name} ${ARGN})
  millrace_compile_as(test ${name})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  if(MOLD AND NOT CMAKE_CROSSCOMPILING AND NOT millrace_is_dev)
    target_link_options(${name} PRIVATE -fuse-ld=mold)
  endif()
endfunction()

# Sources of a folder are compiled in batches: one unit includes several of them. This saves half of the compiler's
# time, because they share headers. The value 1 compiles each source alone, which finds missing includes.
# The preset `check` has one batch for each folder, and so also finds local names that two sources define.
set(MILLRACE_BATCH 16 CACHE STRING "Sources compiled as one unit, at most; five times as many cold ones in the release build with GCC")

# Sets `out` to the units to compile for SRCS. `folder` contains them; it is a path from the top of the sources or of
# the generated files. Sources in APART, and sources with an absolute path, are units of their own.
# COLD says that the sources get less optimization.
function(millrace_batches out name folder)
  cmake_parse_arguments(PARSE_ARGV 3 ARG "COLD" "" "SRCS;APART")
  # With less optimization, more of a unit's time goes into the headers, and GCC has memory for more sources.
  if(ARG_COLD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND MILLRACE_BATCH GREATER 1)
    math(EXPR MILLRACE_BATCH "5 * ${MILLRACE_BATCH}")
  endif()
  set(units "")
  set(together "")
  foreach(source IN LISTS ARG_SRCS)
    if(IS_ABSOLUTE ${source} OR source IN_LIST ARG_APART)
      list(APPEND units ${source})
    else()
      list(APPEND together ${source})
    endif()
  endforeach()
  list(LENGTH together left)
  math(EXPR batches "(${left} + ${MILLRACE_BATCH} - 1) / ${MILLRACE_BATCH}")
  set(begin 0)
  while(batches GREATER 0)
    math(EXPR size "(${left} + ${batches} - 1) / ${batches}")
    list(SUBLIST together ${begin} ${size} batch)
    math(EXPR begin "${begin} + ${size}")
    math(EXPR left "${left} - ${size}")
    # With relative paths, ccache finds the unit in other checkouts, too.
    list(TRANSFORM batch REPLACE "(.+)" "#include \"${folder}/\\1\"\n")
    string(JOIN "" content ${batch})
    set(unit ${CMAKE_CURRENT_BINARY_DIR}/batches/${name}_${batches}.cc)
    file(GENERATE OUTPUT ${unit} CONTENT "${content}")
    list(APPEND units ${unit})
    math(EXPR batches "${batches} - 1")
  endwhile()
  set(${out} ${units} PARENT_SCOPE)
endfunction()

# Optimizes single units of a cold folder or of a test program.
function(millrace_optimize)
  if(ARGN AND millrace_hot_unit_options)
    set_source_files_properties(${ARGN} PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS "${millrace_hot_unit_options}")
  endif()
endfunction()

function(millrace_library tree folder)
  cmake_parse_arguments(PARSE_ARGV 2 ARG "COLD" "KIND;BUILT_IN" "PARTS;SRCS;HOT;APART;TESTS;HOT_TESTS;LONG;DEPS;LIBS;TEST_DEPS;TEST_LIBS")
  string(REPLACE "/" "_" suffix ${folder})
  set(target ${tree}_${suffix})

  # The target links its direct dependencies. The layering check also allows includes of indirect ones.
  set(reachable ${tree}/${folder})
  set(links "")
  foreach(dep IN LISTS ARG_DEPS)
    if(NOT dep MATCHES "^(broker|operator|cli)/")
      set(dep ${tree}/${dep})
    endif()
    string(REPLACE "/" "_" dep_target ${dep})
    list(APPEND links ${dep_target})
    get_property(closure GLOBAL PROPERTY millrace_reachable_${dep_target})
    if(NOT closure)
      message(FATAL_ERROR "${tree}/${folder}: DEPS names ${dep}, which is not declared before it")
    endif()
    list(APPEND reachable ${closure})
  endforeach()
  list(REMOVE_DUPLICATES reachable)
  set(test_reachable "")
  set(test_links "")
  foreach(dep IN LISTS ARG_TEST_DEPS)
    if(NOT dep MATCHES "^(broker|operator|cli)/")
      set(dep ${tree}/${dep})
    endif()
    string(REPLACE "/" "_" dep_target ${dep})
    list(APPEND test_links ${dep_target})
    get_property(closure GLOBAL PROPERTY millrace_reachable_${dep_target})
    if(NOT closure)
      message(FATAL_ERROR "${tree}/${folder}: TEST_DEPS names ${dep}, which is not declared before it")
    endif()
    list(APPEND test_reachable ${closure})
  endforeach()
  set_property(GLOBAL PROPERTY millrace_reachable_${target} ${reachable})

  set(root ${tree}/${folder})  # of the paths in SRCS and TESTS
  if(ARG_BUILT_IN)
    set_property(GLOBAL APPEND PROPERTY millrace_folders_in_${tree}_${ARG_BUILT_IN} ${root})
  endif()
  get_property(builds_others GLOBAL PROPERTY millrace_SRCS_in_${target} SET)
  foreach(files IN ITEMS SRCS TESTS)
    list(TRANSFORM ARG_${files} PREPEND ${folder}/ OUTPUT_VARIABLE paths)
    if(ARG_BUILT_IN)
      set_property(GLOBAL APPEND PROPERTY millrace_${files}_in_${tree}_${ARG_BUILT_IN} ${paths})
      set(ARG_${files} "")
      set(test_reachable $<TARGET_PROPERTY:${tree}_${ARG_BUILT_IN}_test,MILLRACE_REACHABLE>)
    elseif(builds_others)
      get_property(ARG_${files} GLOBAL PROPERTY millrace_${files}_in_${target})
      list(APPEND ARG_${files} ${paths})
      set(root ${tree})
    endif()
  endforeach()

  if(ARG_SRCS)
    set(cold "")
    if(ARG_COLD OR NOT tree STREQUAL "broker")
      set(cold COLD)
    endif()
    millrace_batches(units ${target} ${root} ${cold} SRCS ${ARG_SRCS} APART ${ARG_APART})
    millrace_batches(hot_units ${target}_hot ${tree}/${folder} SRCS ${ARG_HOT} APART ${ARG_APART})
    add_library(${target} STATIC ${hot_units} ${units})
    set(scope PUBLIC)
    if(ARG_KIND)
      millrace_compile_as(${ARG_KIND} ${target})
    elseif(NOT tree STREQUAL "broker")
      millrace_compile_as(${tree} ${target})
    elseif(ARG_COLD)
      millrace_compile_as(cold ${target})
    else()
      millrace_compile_as(hot ${target})
    endif()
    millrace_optimize(${hot_units})
  else()
    add_library(${target} INTERFACE)
    set(scope INTERFACE)
  endif()
  target_include_directories(${target} ${scope} ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)
  target_link_libraries(${target} ${scope} ${links} ${ARG_LIBS} Threads::Threads)

  if(ARG_TESTS)
    set(hot_units "")
    if(millrace_is_dev)
      millrace_batches(hot_units ${target}_test_hot ${tree}/${folder} SRCS ${ARG_HOT_TESTS})
      millrace_optimize(${hot_units})
    else()
      list(APPEND ARG_TESTS ${ARG_HOT_TESTS})
    endif()
    millrace_batches(units ${target}_test ${root} SRCS ${ARG_TESTS} APART ${ARG_APART})
    millrace_test_program(${target}_test ${hot_units} ${units})  # The linker keeps the first copy of an inline function.
    target_link_libraries(${target}_test PRIVATE ${target} ${test_links} ${ARG_TEST_LIBS} unit_main)
    string(JOIN " " folders ${reachable} ${test_reachable})
    set_target_properties(${target}_test PROPERTIES MILLRACE_REACHABLE "${folders}")
    set(filter "")
    if(ARG_LONG AND MILLRACE_SANITIZE MATCHES "thread")
      list(JOIN ARG_LONG ":" patterns)
      set(filter --gtest_filter=-${patterns})
    endif()
    get_property(others GLOBAL PROPERTY millrace_folders_in_${target})
    millrace_test(${tree}/${folder} 600 quick unit ${others} COMMAND ${target}_test ${filter})
    if(ARG_LONG)
      set_tests_properties(${tree}/${folder} PROPERTIES COST 700)  # starts first, so that no core waits for it at the end
    endif()
  endif()

  # It needs the library, so that `./dev test FOLDER` also compiles a folder that has no unit tests.
  set(library "")
  if(ARG_SRCS)
    set(library ${target})
  endif()
  millrace_test(layering.${tree}/${folder} 60 quick NEEDS ${library}
    COMMAND ${Python3_EXECUTABLE} cmake/check_layering.py ${CMAKE_SOURCE_DIR} ${tree}/${folder} ${reachable} --tests ${test_reachable} --parts ${ARG_PARTS})

  # Compiles each header alone, without the precompiled headers.
  list(TRANSFORM ARG_PARTS APPEND /*.h OUTPUT_VARIABLE patterns)
  file(GLOB headers RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.h ${patterns})
  set(alone "")
  foreach(header IN LISTS headers)
    get_filename_component(stem ${header} NAME)
    set(unit ${CMAKE_CURRENT_BINARY_DIR}/alone/${stem}.cc)
    file(GENERATE OUTPUT ${unit} CONTENT "#include \"${tree}/${folder}/${header}\"\n#include \"${tree}/${folder}/${header}\"\n")
    list(APPEND alone ${unit})
  endforeach()
  if(alone)
    add_library(headers_${target} OBJECT EXCLUDE_FROM_ALL ${alone})
    target_link_libraries(headers_${target} PRIVATE ${target} ${test_links})
    set_target_properties(headers_${target} PROPERTIES OPTIMIZE_DEPENDENCIES ON)  # only waits for generated headers
    set_property(GLOBAL APPEND PROPERTY millrace_header_targets headers_${target})
  endif()
endfunction()

macro(broker_library folder)
  millrace_library(broker ${folder} ${ARGN})
endmacro()
macro(operator_library folder)
  millrace_library(operator ${folder} ${ARGN})
endmacro()
macro(cli_library folder)
  millrace_library(cli ${folder} ${ARGN})
endmacro()
