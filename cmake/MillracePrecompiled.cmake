# The kinds of code, with their options and precompiled headers. A unit needs the same options as its precompiled header.

# The development build links these, and its precompiled headers declare them. Every preset has the target, for clang-tidy.
add_library(templates STATIC EXCLUDE_FROM_ALL cmake/templates/json.cc cmake/templates/string.cc)
target_include_directories(templates PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_options(templates PRIVATE -O2)
if(millrace_is_dev)
  link_libraries(templates)
  # The linker keeps the first copy of an inline function, and options come before a program's unoptimized objects.
  add_link_options($<TARGET_OBJECTS:templates>)
  # CMake would mark the project's precompiled headers as system headers. Clang would then hide their warnings, and not
  # notice an edit during the build, so ccache would store a stale object.
  set(CMAKE_PCH_PROLOGUE "")
endif()

#   millrace_precompiled(KIND OPTIONS options... [HEADERS headers...] [DEV headers...])
#
# Only the development build precompiles the headers of DEV. Parsing them would take half of its time. An edit of one
# recompiles all units of the kind, so list only headers that many of those include anyway. The other builds do not have
# them, and so find missing includes.
function(millrace_precompiled kind)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "OPTIONS;HEADERS;DEV")
  set(name pch_${kind})
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/${name}.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/pch/${name}.cc)
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)
  target_precompile_headers(${name} PRIVATE <algorithm> <array> <atomic> <chrono> <cstdint> <cstring> <deque> <functional> <map> <memory>
    <mutex> <optional> <set> <span> <string> <string_view> <thread> <unordered_map> <unordered_set> <utility> <variant> <vector> ${ARG_HEADERS})
  if(millrace_is_dev)
    # With relative paths, the list of headers is the same in all checkouts.
    list(TRANSFORM ARG_DEV REPLACE "^([^<].*)" "\"\\1\"")
    target_precompile_headers(${name} PRIVATE <charconv> <cmath> <condition_variable> <list> ${ARG_DEV})
    add_dependencies(${name} protocol_messages)
  endif()
  target_compile_options(${name} PRIVATE ${ARG_OPTIONS})
  set_target_properties(${name} PROPERTIES MILLRACE_OPTIONS "${ARG_OPTIONS}" OPTIMIZE_DEPENDENCIES ON)
  add_dependencies(precompiled ${name})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # It works only in this checkout, so it is not cached. For the units, ccache hashes the .sum file in its place.
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "${millrace_launcher}")
    file(CONFIGURE OUTPUT CMakeFiles/${name}.dir/cmake_pch.hxx.pch.sum CONTENT "${kind}\n")
  endif()
endfunction()

set(common broker/base/logger.h broker/base/strings.h broker/io/network.h broker/io/random.h broker/metadata/image/image_store.h
  broker/protocol/api_key.h broker/protocol/reader.h broker/protocol/writer.h)
set(broker cmake/templates/string.h ${common} broker/control/controller_calls.h broker/machine/log_writer.h
  broker/metadata/records/image_builder.h broker/replication/manager/partition_manager.h broker/server/handler.h)
set(operator cmake/templates/string.h cmake/templates/json.h ${common} operator/admin/cluster_admin.h operator/desired/desired.h
  operator/kube/client.h operator/plan/plan.h)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # GCC would instantiate its templates in every unit
  list(APPEND operator cmake/templates/operator_uses.h)
endif()

millrace_precompiled(hot OPTIONS ${millrace_hot_options} DEV ${common} broker/storage/log/log.h)
millrace_precompiled(cold OPTIONS ${millrace_cold_options} DEV ${broker} broker/groups/state/share_groups.h broker/metadata/state/decisions.h)
millrace_precompiled(operator OPTIONS ${millrace_cold_options} HEADERS <nlohmann/json.hpp> DEV ${operator})
millrace_precompiled(test OPTIONS ${millrace_test_options} HEADERS <gtest/gtest.h> <gmock/gmock.h> <nlohmann/json.hpp>
  DEV ${broker} ${operator} broker/io/sim/sim_event_loop.h broker/io/sim/sim_file_system.h)
target_link_libraries(pch_test PRIVATE GTest::gtest)

# The folders at the top of each program include most of those below them.
if(millrace_is_dev)
  millrace_precompiled(node OPTIONS ${millrace_cold_options} DEV ${broker} broker/groups/coordinator/group_coordinator.h
    broker/handlers/handlers.h broker/handlers/rights.h broker/metadata/controller/controller.h broker/server/peer_requests.h
    broker/server/purgatory.h)
  millrace_precompiled(cli OPTIONS ${millrace_cold_options} DEV ${operator} cli/base/cli11.h operator/app/operator_runtime.h
    cli/session/session.h broker/kafka_client/records/producer.h)
endif()

# Gives a target the options and the precompiled header of its kind: hot, cold, node, operator, cli or test.
function(millrace_compile_as kind target)
  if(NOT millrace_is_dev)
    string(REPLACE node cold kind ${kind})
    string(REPLACE cli operator kind ${kind})
  endif()
  get_target_property(options pch_${kind} MILLRACE_OPTIONS)
  target_compile_options(${target} PRIVATE ${options})
  target_precompile_headers(${target} REUSE_FROM pch_${kind})
  if(kind STREQUAL "test")
    target_link_libraries(${target} PRIVATE GTest::gtest)  # for its definitions
  endif()
endfunction()
