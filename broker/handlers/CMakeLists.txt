broker_library(handlers COLD KIND node
  PARTS records groups share transactions admin security
  SRCS
    api_versions.cc
    admin/add_raft_voter.cc admin/alter_client_quotas.cc admin/alter_configs.cc admin/alter_partition_reassignments.cc
    admin/alter_replica_log_dirs.cc admin/cluster_answer.cc admin/create_partitions.cc admin/create_topics.cc
    admin/delete_topics.cc admin/describe_client_quotas.cc admin/describe_cluster.cc admin/describe_configs.cc
    admin/describe_log_dirs.cc admin/describe_quorum.cc admin/describe_topic_partitions.cc admin/elect_leaders.cc
    admin/incremental_alter_configs.cc admin/list_config_resources.cc admin/list_partition_reassignments.cc
    admin/call_registry.cc admin/failovers.cc admin/manage_backups.cc admin/manage_mirrors.cc admin/manage_trash.cc
    admin/metadata.cc admin/remove_raft_voter.cc admin/unregister_broker.cc admin/update_features.cc
    groups/consumer_group_describe.cc groups/consumer_group_heartbeat.cc groups/delete_groups.cc
    groups/describe_groups.cc groups/find_coordinator.cc groups/heartbeat.cc groups/join_group.cc groups/leave_group.cc
    groups/list_groups.cc groups/offset_commit.cc groups/offset_delete.cc groups/offset_fetch.cc groups/sync_group.cc
    records/delete_records.cc records/describe_producers.cc records/list_offsets.cc records/measure_lag.cc
    records/offset_for_leader_epoch.cc records/remote_searches.cc
    security/alter_user_scram_credentials.cc security/create_acls.cc security/create_delegation_token.cc
    security/delete_acls.cc security/describe_acls.cc security/describe_delegation_token.cc
    security/describe_user_scram_credentials.cc security/expire_delegation_token.cc security/put_user.cc
    security/renew_delegation_token.cc security/sasl_authenticate.cc security/sasl_handshake.cc
    admin/get_telemetry_subscriptions.cc admin/push_telemetry.cc
    groups/streams_group_describe.cc groups/streams_group_heartbeat.cc
    share/access_share_state.cc share/alter_share_group_offsets.cc share/delete_share_group_offsets.cc
    share/describe_share_group_offsets.cc share/share_group_describe.cc
    share/share_group_heartbeat.cc
    transactions/add_offsets_to_txn.cc transactions/add_partitions_to_txn.cc transactions/describe_transactions.cc
    transactions/end_txn.cc transactions/find_transactions.cc transactions/init_producer_id.cc transactions/list_transactions.cc
    transactions/producer_ids.cc transactions/txn_offset_commit.cc transactions/write_txn_markers.cc
  HOT
    handlers.cc
    records/fetch.cc records/fetch_operation.cc records/fetch_session.cc records/partition_lookup.cc records/produce.cc
    records/failed_batches.cc records/produce_schemas.cc records/produce_transaction.cc records/replica_selector.cc
    share/share_acknowledge.cc share/share_fetch.cc share/share_operation.cc
  TESTS
    api_versions_test.cc throttled_requests_test.cc
    admin/admin_test.cc admin/metadata_test.cc admin/quorum_test.cc admin/reassignment_test.cc
    groups/consumer_groups_test.cc groups/group_offsets_test.cc groups/groups_test.cc
    records/delete_records_test.cc records/describe_producers_test.cc records/disk_wait_test.cc
    records/fetch_session_test.cc
    records/fetch_test.cc records/follower_fetch_test.cc records/offsets_test.cc records/produce_test.cc
    records/produce_transaction_test.cc
    share/share_operation_test.cc
    transactions/transactions_test.cc transactions/txn_offset_commit_test.cc transactions/write_txn_markers_test.cc
  APART
    throttled_requests_test.cc
    admin/create_topics.cc admin/elect_leaders.cc admin/metadata.cc
    groups/offset_fetch.cc
    records/follower_fetch_test.cc records/produce.cc
  TEST_DEPS io/sim
  DEPS backup mirror groups/host queues/host schemas telemetry transactions/host zones)
