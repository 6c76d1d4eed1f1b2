cli_library(schemas BUILT_IN app
  SRCS schema_changes.cc schema_files.cc schema_reads.cc schema_text.cc verbs_schema.cc
  TESTS schema_text_test.cc
  DEPS session)
