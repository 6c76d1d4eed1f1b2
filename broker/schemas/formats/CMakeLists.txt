broker_library(schemas/formats COLD
  PARTS common avro json protobuf
  SRCS
    avro/avro.cc avro/avro_parser.cc avro/avro_printer.cc avro/defaults.cc common/input.cc json/json.cc
    json/json_parser.cc json/patterns.cc json/resolver.cc protobuf/built_in.cc protobuf/limits.cc protobuf/options.cc
    protobuf/protobuf.cc protobuf/protobuf_parser.cc protobuf/protobuf_printer.cc schema.cc
  HOT
    avro/compatibility.cc avro/sketch.cc avro/types.cc common/checker.cc common/hashes.cc common/json_node.cc
    common/json_scanner.cc json/compatibility.cc json/constraints.cc json/content.cc json/json_types.cc json/matching.cc
    protobuf/compatibility.cc protobuf/sketch.cc
  TESTS avro/avro_test.cc json/json_test.cc protobuf/protobuf_test.cc
  DEPS tls
  LIBS millrace_grpc millrace_re2)

file(GLOB seeds ${CMAKE_SOURCE_DIR}/tests/data/schema_fuzz/*)
millrace_fuzzer(schema_fuzz SRCS schema_fuzz.cc LIBS broker_schemas_formats SEEDS ${seeds})

millrace_test_program(schema_pairs EXCLUDE_FROM_ALL schema_pairs.cc)  # for tests/schemas/schema_formats_test.py
target_link_libraries(schema_pairs PRIVATE broker_schemas_formats)
