broker_library(properties COLD
  SRCS former_properties.cc kafka_demands.cc kafka_properties.cc properties.cc properties_file.cc
  TESTS properties_file_test.cc properties_test.cc
  DEPS groups objects replication security transactions)
