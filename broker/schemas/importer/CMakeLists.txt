find_package(nlohmann_json REQUIRED)
broker_library(schemas/importer COLD
  SRCS importer.cc source_registry.cc
  DEPS schemas schemas/client
  LIBS nlohmann_json::nlohmann_json)
