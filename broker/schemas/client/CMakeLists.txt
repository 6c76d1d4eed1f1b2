find_package(nlohmann_json REQUIRED)
broker_library(schemas/client COLD
  SRCS client.cc http_transport.cc kafka_transport.cc references.cc subjects.cc
  TESTS client_test.cc
  DEPS http kafka_client
  LIBS nlohmann_json::nlohmann_json)
