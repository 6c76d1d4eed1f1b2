broker_library(telemetry COLD
  SRCS client_telemetry.cc otlp.cc report_store.cc series.cc subscriptions.cc
  TESTS client_telemetry_test.cc otlp_test.cc
  DEPS machine/shards metadata server
  TEST_DEPS io/sim)
