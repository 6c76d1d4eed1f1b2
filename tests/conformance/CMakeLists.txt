# External clients and tools, unmodified, against the broker binary. Each test starts its own brokers on free ports. If its client is
# missing, it prints that and is skipped.

find_path(RDKAFKA_INCLUDE librdkafka/rdkafka.h)
find_library(RDKAFKA_LIBRARY rdkafka)
if(RDKAFKA_INCLUDE AND RDKAFKA_LIBRARY)
  add_executable(roundtrip roundtrip.cc)
  target_include_directories(roundtrip PRIVATE ${RDKAFKA_INCLUDE})
  target_link_libraries(roundtrip PRIVATE ${RDKAFKA_LIBRARY})
  # rd_kafka_producev()'s macros are statement expressions.
  target_compile_options(roundtrip PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-gnu-statement-expression>)
  set_target_properties(roundtrip PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endif()

# A broker whose protocol between brokers has the versions that MILLRACE_PROTOCOL_VERSIONS says ("2 3"): another release.
millrace_test_program(other_release other_release.cc ${PROJECT_SOURCE_DIR}/broker/app/main.cc)
target_link_libraries(other_release PRIVATE broker_app)

# Further arguments are labels. Tests with a longer timeout start first.
function(conformance_test name timeout)
  add_test(NAME conformance.${name} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(conformance.${name} PROPERTIES LABELS "conformance;${ARGN}" SKIP_RETURN_CODE 77 TIMEOUT ${timeout} COST ${timeout} ENVIRONMENT
    "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};MILLRACE_ROUNDTRIP=${CMAKE_BINARY_DIR}/tests/roundtrip;MILLRACE_OTHER_RELEASE=${CMAKE_BINARY_DIR}/tests/other_release")
endfunction()

conformance_test(aiokafka 300)
conformance_test(authorization 600)
conformance_test(bad_input 300)
conformance_test(cluster_metrics 300)
conformance_test(codecs 600)
conformance_test(compaction 300)
conformance_test(configs 300)
conformance_test(confluent 300)
conformance_test(consumer_protocol 600)
conformance_test(crash 300)
conformance_test(disk_failure 120)
conformance_test(follower_fetch 300)
conformance_test(group_lag 300)
conformance_test(isolation 300)
conformance_test(java_tools 600)
conformance_test(kcat 120)
conformance_test(millrace_command 300)
conformance_test(millrace_load 300)
conformance_test(millrace_login 120)
conformance_test(quotas 300)
conformance_test(refusal 300)
conformance_test(released 300)
conformance_test(revocation 300)
conformance_test(security 600)
conformance_test(slow_requests 120)
conformance_test(three_brokers 300)
conformance_test(transactions 600)
conformance_test(trash 300)
set_tests_properties(conformance.released PROPERTIES RESOURCE_LOCK port_9092)  # its local clusters remember their ports

# These take long, or need privileges, Go, MinIO, Node.js or other shells.
conformance_test(backup 600 slow)
conformance_test(full_disk 120 slow)
conformance_test(go_clients 900 slow)
conformance_test(ip_families 120 slow)
conformance_test(javascript_clients 600 slow)
conformance_test(object_store 600 slow)
set_tests_properties(conformance.object_store PROPERTIES RESOURCE_LOCK port_9092)
conformance_test(other_shells 120 slow)
conformance_test(quorum 600 slow)
conformance_test(reassignment 600 slow)
conformance_test(restore 600 slow)
conformance_test(streams 600 slow)
conformance_test(tiered_compaction 600 slow)
conformance_test(tiered_faults 600 slow)
conformance_test(tiered_replicas 600 slow)
conformance_test(tiered_retention 600 slow)
conformance_test(tiered_storage 600 slow)
conformance_test(vanished_peer 120 slow)
# A part of librdkafka's own tests, if ./dev librdkafka has built them. All of them take half an hour.
add_test(NAME conformance.librdkafka COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/librdkafka/run.py --quick --built)
set_tests_properties(conformance.librdkafka PROPERTIES LABELS "conformance;slow" SKIP_RETURN_CODE 77 TIMEOUT 300
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
