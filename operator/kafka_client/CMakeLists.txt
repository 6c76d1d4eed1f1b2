operator_library(kafka_client
  SRCS
    arrivals.cc assignment.cc backlogs.cc cluster.cc configs.cc connection.cc connection_login.cc fetcher.cc
    group_offsets.cc groups.cc member.cc offsets.cc placement.cc producer.cc producer_id.cc retries.cc sasl.cc
    access_check.cc acls.cc cluster_control.cc credentials.cc group_configs.cc log_bounds.cc quotas.cc reassignments.cc
    share_fetcher.cc share_member.cc share_offsets.cc share_session.cc throttles.cc transactions.cc
  TESTS
    assignment_test.cc cluster_test.cc fetcher_test.cc member_test.cc placement_test.cc producer_test.cc sasl_test.cc
    access_check_test.cc reassignments_test.cc share_fetcher_test.cc
  DEPS admin
  TEST_DEPS broker/io/posix)
