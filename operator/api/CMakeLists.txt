# The texts of crds/ become part of the program, so that the schemas users see are the ones that are checked.
set(crd_header ${CMAKE_BINARY_DIR}/generated/operator/api/crd_texts.h)
set(crd_texts "#pragma once\n\n#include <array>\n#include <string_view>\n#include <utility>\n\nnamespace millrace::api {\n\n")
# The standard requires string literals of only 64 KiB, but GCC and Clang have no such limit.
string(APPEND crd_texts "#pragma GCC diagnostic push\n#pragma GCC diagnostic ignored \"-Woverlength-strings\"\n")
string(APPEND crd_texts "inline constexpr std::array<std::pair<std::string_view, std::string_view>, 8> kCrdTexts{{\n")
foreach(kind KafkaCluster KafkaConnect KafkaConnector KafkaGroup KafkaMirror KafkaSchema KafkaTopic KafkaUser)
  string(TOLOWER ${kind}s crd)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/crds/${crd}.yaml)
  file(READ ${CMAKE_SOURCE_DIR}/crds/${crd}.yaml text)
  string(APPEND crd_texts "{\"${kind}\", R\"crd(${text})crd\"},\n")
endforeach()
string(APPEND crd_texts "}};\n#pragma GCC diagnostic pop\n\n}  // namespace millrace::api\n")
file(CONFIGURE OUTPUT ${crd_header} CONTENT "@crd_texts@" @ONLY)

# visit_fields() for the structs of these headers.
set(struct_headers
  condition.h kafka_cluster.h kafka_cluster_status.h kafka_connect.h kafka_connector.h kafka_group.h kafka_mirror.h
  kafka_schema.h kafka_topic.h kafka_user.h listener.h namespace_prefixes.h network_peer.h object_storage.h security.h)
list(TRANSFORM struct_headers PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set(fields_header ${CMAKE_BINARY_DIR}/generated/operator/api/fields.h)
add_custom_command(OUTPUT ${fields_header}
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/generate_fields.py ${fields_header} ${struct_headers}
  DEPENDS generate_fields.py ${struct_headers}
  COMMENT "Generating the fields of custom resources"
  VERBATIM)
add_custom_target(api_fields DEPENDS ${fields_header})
add_dependencies(generated api_fields)

find_package(yaml-cpp REQUIRED)
operator_library(api
  SRCS listener.cc listener_rules.cc manifest.cc namespace_prefixes.cc quantity.cc resources.cc rules.cc schema.cc schema_tree.cc typed.cc yaml_json.cc
  TESTS listener_test.cc manifest_test.cc samples_test.cc typed_test.cc
  DEPS kube broker/acl
  LIBS yaml-cpp)
add_dependencies(operator_api api_fields)
