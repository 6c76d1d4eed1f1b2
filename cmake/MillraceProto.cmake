find_package(Protobuf REQUIRED)
find_package(gRPC CONFIG REQUIRED)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)

# gRPC, Abseil, RE2 and Protobuf are linked statically, which saves the look-ups of thread-local variables and of calls
# between them, and the loading of fifty libraries at each start. All of them or none: two copies of Abseil break a process,
# and newer releases of RE2 use it. The suppressions of the thread sanitizer need the names of shared libraries.
add_library(millrace_grpc INTERFACE)
add_library(millrace_re2 INTERFACE)
foreach(target millrace_grpc millrace_re2)  # Debian's Abseil includes <ciso646>, which has a #warning.
  target_compile_options(${target} INTERFACE $<IF:$<CXX_COMPILER_ID:GNU>,-Wno-cpp,-Wno-\#warnings>)
endforeach()
add_library(tsan_abseil OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_LIST_DIR}/tsan_abseil.cc)  # every preset has it, for clang-tidy
target_compile_options(tsan_abseil PRIVATE $<TARGET_PROPERTY:millrace_grpc,INTERFACE_COMPILE_OPTIONS>)
if(MILLRACE_SANITIZE MATCHES "thread")
  target_link_libraries(millrace_grpc INTERFACE tsan_abseil $<TARGET_OBJECTS:tsan_abseil>)
endif()
if(MILLRACE_SANITIZE)
  target_link_libraries(millrace_grpc INTERFACE gRPC::grpc++ protobuf::libprotobuf absl::synchronization)
  target_link_libraries(millrace_re2 INTERFACE re2)
else()
  find_library(GRPC_ARCHIVE libgrpc.a REQUIRED)
  cmake_path(GET GRPC_ARCHIVE PARENT_PATH folder)
  file(GLOB archives ${folder}/libabsl_*.a)
  foreach(name re2 protobuf upb address_sorting gpr grpc grpc++)
    list(PREPEND archives ${folder}/lib${name}.a)
  endforeach()
  target_link_libraries(millrace_grpc INTERFACE "$<LINK_GROUP:RESCAN,${archives}>" cares ssl crypto z)
  target_link_libraries(millrace_re2 INTERFACE millrace_grpc)
  list(JOIN archives "\n" lines)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/static-libraries.txt CONTENT "${lines}\n")  # for deploy/package
endif()

#   millrace_proto(TARGET FOLDER MESSAGES… SERVICES SERVICES… DEPS TARGETS…)
#
# defines the library TARGET with the C++ code that protoc generates from the files MESSAGES.proto in FOLDER. Files that
# SERVICES names also get gRPC's classes, and are cold code. DEPS are other targets of this function, whose messages
# these files may import. Warnings are off, because the code is generated.
function(millrace_proto target folder)
  cmake_parse_arguments(PARSE_ARGV 2 ARG "" "" "SERVICES;DEPS")
  set(source ${CMAKE_SOURCE_DIR}/${folder})
  set(generated ${CMAKE_BINARY_DIR}/generated/${folder})
  file(MAKE_DIRECTORY ${generated})
  set(paths --proto_path=${source})
  foreach(dep IN LISTS ARG_DEPS)
    get_target_property(dep_source ${dep} MILLRACE_PROTO_DIR)
    list(APPEND paths --proto_path=${dep_source})
  endforeach()
  set(all "")
  foreach(proto IN LISTS ARG_UNPARSED_ARGUMENTS)
    set(out ${generated}/${proto}.pb.h ${generated}/${proto}.pb.cc)
    set(arguments ${paths} --cpp_out=${generated})
    if(proto IN_LIST ARG_SERVICES)
      list(APPEND out ${generated}/${proto}.grpc.pb.h ${generated}/${proto}.grpc.pb.cc)
      list(APPEND arguments --grpc_out=${generated} --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN})
    endif()
    add_custom_command(OUTPUT ${out} COMMAND protobuf::protoc ${arguments} ${proto}.proto
      DEPENDS ${source}/${proto}.proto COMMENT "Generating ${proto}.proto" VERBATIM)
    list(APPEND all ${out})
  endforeach()
  add_custom_target(${target}_sources DEPENDS ${all})
  add_dependencies(generated ${target}_sources)
  add_library(${target} STATIC ${all})
  add_dependencies(${target} ${target}_sources)
  set_target_properties(${target} PROPERTIES MILLRACE_PROTO_DIR ${source})
  target_compile_options(${target} PRIVATE -w)
  foreach(proto IN LISTS ARG_SERVICES)
    set_source_files_properties(${generated}/${proto}.pb.cc ${generated}/${proto}.grpc.pb.cc PROPERTIES
      COMPILE_OPTIONS "${millrace_cold_options}")
  endforeach()
  target_include_directories(${target} SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/generated ${generated})
  target_link_libraries(${target} PUBLIC ${ARG_DEPS} millrace_grpc)
endfunction()
