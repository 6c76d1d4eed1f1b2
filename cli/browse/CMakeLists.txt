cli_library(browse KIND operator
  PARTS serde
  SRCS
    serde/avro_schema.cc browse.cc cursor.cc serde/json_schema.cc lanes.cc serde/protobuf_schema.cc query.cc registry.cc
    registry_client.cc row.cc topic_source.cc
  HOT serde/avro_reader.cc batches.cc decoder.cc field_filter.cc filter.cc json_text.cc json_writer.cc serde/protobuf_reader.cc
      scan.cc
  TESTS browse_test.cc decoder_test.cc filter_test.cc registry_test.cc serde/schema_test.cc
  DEPS broker/kafka_client broker/http
  TEST_DEPS broker/io/sim broker/objects/s3
  LIBS millrace_grpc millrace_re2)
