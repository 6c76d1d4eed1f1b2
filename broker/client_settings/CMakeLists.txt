broker_library(client_settings COLD
  SRCS
    client_settings.cc java_store.cc logins.cc msk_iam.cc sasl_settings.cc secret_cache.cc settings_reader.cc
    registry_settings.cc source_logins.cc token_endpoint.cc
  TESTS client_settings_test.cc msk_iam_test.cc source_logins_test.cc
  DEPS kafka_client objects/s3 properties
  TEST_DEPS io/sim)
