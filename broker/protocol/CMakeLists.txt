find_package(ZLIB REQUIRED)
find_package(nlohmann_json REQUIRED)

# C++ of every message, generated from schemas/ into the build directory.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schemas/*.schema)
set(messages_dir ${CMAKE_BINARY_DIR}/generated/broker/protocol/messages)
set(generator ${CMAKE_CURRENT_SOURCE_DIR}/generator/generate.py)
set(generated_headers ${messages_dir}/api_table.inc)
set(generated_sources "")
set(message_sources "")
foreach(schema IN LISTS schemas)
  get_filename_component(stem ${schema} NAME_WE)
  list(APPEND generated_headers ${messages_dir}/${stem}.h)
  list(APPEND generated_sources ${messages_dir}/${stem}.cc)
  list(APPEND message_sources ${stem}.cc)
endforeach()
add_custom_command(OUTPUT ${generated_headers} ${generated_sources}
  COMMAND ${Python3_EXECUTABLE} -B ${generator} ${messages_dir} ${schemas}
  DEPENDS ${generator} ${schemas}
  COMMENT "Generating messages from schemas"
  VERBATIM)
add_custom_target(protocol_messages DEPENDS ${generated_headers} ${generated_sources})

# For tests only: every message as a tree of values, and the table of all messages.
set(values_dir ${CMAKE_BINARY_DIR}/generated/broker/protocol/values)
set(values_sources ${values_dir}/message_types.cc)
foreach(group RANGE 3)
  list(APPEND values_sources ${values_dir}/values_${group}.cc)
endforeach()
add_custom_command(OUTPUT ${values_sources}
  COMMAND ${Python3_EXECUTABLE} -B ${generator} --reflection ${values_dir} ${schemas}
  DEPENDS ${generator} ${CMAKE_CURRENT_SOURCE_DIR}/generator/reflection.py ${schemas}
  COMMENT "Generating values of messages for tests"
  VERBATIM)
add_custom_target(protocol_value_sources DEPENDS ${values_sources})

# Only tests compile the messages that no program uses. Remove a message from this list when you serve it.
set(unused_sources
  control_records.cc delete_share_group_state.cc initialize_share_group_state.cc read_share_group_state.cc
  read_share_group_state_summary.cc share_coordinator_records.cc streams_group_topology_description_update.cc
  unregister_controller.cc write_share_group_state.cc)
set(hot_sources fetch.cc produce.cc share_acknowledge.cc share_fetch.cc)
list(REMOVE_ITEM message_sources ${unused_sources} ${hot_sources})
millrace_batches(unused_messages unused_messages broker/protocol/messages SRCS ${unused_sources})
millrace_batches(hot_messages hot_messages broker/protocol/messages SRCS ${hot_sources})
millrace_batches(messages messages broker/protocol/messages COLD SRCS ${message_sources})
broker_library(protocol COLD
  SRCS mirror_api.cc ${messages}
  HOT api_key.cc compression.cc decompression.cc end_marker.cc frame.cc hash.cc int8_array.cc reader.cc record_batch.cc writer.cc ${hot_messages}
  TESTS decoded_memory_test.cc dialogues_test.cc end_marker_test.cc mutation_test.cc old_versions_test.cc reader_writer_test.cc record_batch_test.cc record_batch_vectors_test.cc vectors_test.cc
  APART decompression.cc
  DEPS base
  LIBS ZLIB::ZLIB lz4 snappy zstd
  TEST_LIBS protocol_values nlohmann_json::nlohmann_json)
add_dependencies(broker_protocol protocol_messages)
add_dependencies(generated protocol_messages protocol_value_sources)

add_library(protocol_values STATIC EXCLUDE_FROM_ALL ${values_sources} ${unused_messages})
target_link_libraries(protocol_values PUBLIC broker_protocol)
millrace_compile_as(test protocol_values)
add_dependencies(protocol_values protocol_value_sources)

millrace_test(broker/protocol/generator 120 quick COMMAND ${Python3_EXECUTABLE} -B broker/protocol/generator/generate_test.py)

# The corpus of these fuzzers is made of the vectors.
add_custom_target(protocol_corpus
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/generator/make_corpus.py ${CMAKE_SOURCE_DIR}/tests/data/vectors
          ${values_dir}/message_types.txt ${CMAKE_BINARY_DIR}/corpus
  VERBATIM)
add_dependencies(protocol_corpus protocol_values)
millrace_fuzzer(protocol_fuzz SRCS protocol_fuzz.cc LIBS protocol_values)
millrace_fuzzer(record_batch_fuzz SRCS record_batch_fuzz.cc LIBS protocol_values)
add_dependencies(protocol_fuzz protocol_corpus)
add_dependencies(record_batch_fuzz protocol_corpus)
