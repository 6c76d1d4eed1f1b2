broker_library(client_settings COLD
  SRCS client_settings.cc
  TESTS client_settings_test.cc
  DEPS kafka_client properties
  TEST_DEPS io/sim)
