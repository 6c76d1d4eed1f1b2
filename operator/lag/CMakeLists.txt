operator_library(lag
  SRCS aggregator_tls.cc cluster_lags.cc external_metrics.cc lag_page.cc utilization.cc
  TESTS aggregator_tls_test.cc external_metrics_test.cc
  DEPS desired kube/http
  TEST_DEPS local broker/io/sim)
