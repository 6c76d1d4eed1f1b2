# The client needs none of the broker's headers in the precompiled header of cold code. That header is built anyway,
# though, and compiling without it takes half as long again.
broker_library(kafka_client COLD
  PARTS records groups admin
  SRCS
    async_connection.cc async_login.cc client.cc cluster.cc connection.cc error_words.cc link.cc metadata.cc
    request_codec.cc retries.cc sasl.cc waiter.cc
    records/fetcher.cc records/log_bounds.cc records/offsets.cc records/producer.cc records/producer_id.cc
    records/record_requests.cc
    groups/assignment.cc groups/backlogs.cc groups/group_offsets.cc groups/groups.cc groups/member.cc
    groups/share_fetcher.cc groups/share_member.cc groups/share_offsets.cc groups/share_session.cc
    admin/access_check.cc admin/acls.cc admin/admin_requests.cc admin/cluster_control.cc admin/configs.cc
    admin/credentials.cc admin/group_configs.cc admin/placement.cc admin/quotas.cc admin/reassignments.cc
    admin/registry_call.cc admin/throttles.cc admin/transactions.cc admin/wire_client.cc admin/wire_configs.cc admin/wire_mirrors.cc
    admin/wire_moves.cc admin/wire_offsets.cc admin/wire_quorum.cc admin/wire_topics.cc admin/wire_users.cc
  TESTS
    async_connection_test.cc cluster_test.cc sasl_test.cc
    records/fetcher_test.cc records/producer_test.cc
    groups/assignment_test.cc groups/member_test.cc groups/share_fetcher_test.cc
    admin/access_check_test.cc admin/placement_test.cc admin/reassignments_test.cc admin/wire_client_test.cc
    admin/wire_quorum_test.cc admin/wire_users_test.cc
  DEPS acl protocol tls
  TEST_DEPS io/posix io/sim)
# GCC warns of local types in coroutine frames, because a batch includes the sources as if they were headers.
target_compile_options(broker_kafka_client PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
target_compile_options(broker_kafka_client_test PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
