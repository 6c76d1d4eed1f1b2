cli_library(records BUILT_IN app
  SRCS consume.cc produce.cc record_output.cc record_printer.cc record_text.cc share_consume.cc verbs_records.cc
  TESTS record_text_test.cc
  DEPS browse session)
