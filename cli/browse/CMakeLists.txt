cli_library(browse KIND operator
  PARTS serde
  SRCS
    serde/avro_schema.cc serde/json_schema.cc serde/json_validator.cc serde/protobuf_schema.cc
    browse.cc cursor.cc encoder.cc key_partitions.cc lanes.cc query.cc registry.cc rounding.cc row.cc topic_source.cc
  HOT
    serde/avro_reader.cc serde/avro_types.cc serde/avro_writer.cc serde/decimals.cc serde/json_input.cc
    serde/protobuf_reader.cc serde/protobuf_types.cc serde/protobuf_writer.cc serde/times.cc
    batches.cc decoder.cc field_filter.cc filter.cc formats.cc json_text.cc json_writer.cc record_line.cc scan.cc
  TESTS serde/schema_test.cc browse_test.cc decoder_test.cc filter_test.cc registry_test.cc
  DEPS broker/schemas/client broker/schemas/formats
  TEST_DEPS broker/io/sim broker/objects/s3
  LIBS millrace_grpc millrace_re2)

file(GLOB seeds ${CMAKE_SOURCE_DIR}/tests/data/serde_fuzz/*)
# With libFuzzer it takes only the conversions, because the library needs the whole Kafka client.
if(MILLRACE_FUZZ)
  file(GLOB conversions RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} serde/*.cc)
  list(FILTER conversions EXCLUDE REGEX _test)
  millrace_batches(batches serde_fuzz cli/browse SRCS json_text.cc json_writer.cc ${conversions})
  millrace_fuzzer(serde_fuzz SRCS ${batches} LIBS broker_schemas_formats SEEDS ${seeds})
else()
  millrace_fuzzer(serde_fuzz SRCS serde/serde_fuzz.cc LIBS cli_browse SEEDS ${seeds})
endif()
