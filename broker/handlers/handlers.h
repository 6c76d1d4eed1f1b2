#pragma once

#include <span>

#include "broker/server/handler.h"

namespace millrace::server::handlers {

// The table of all served APIs and their versions, sorted by API key.
std::span<const Handler> table();
// The same for requests of other brokers (peer_requests.h).
std::span<const Handler> table_for_brokers();

// One function for each handler file.
void run_access_share_state(RawRequest request);
void run_add_offsets_to_txn(RawRequest request);
void run_add_partitions_to_txn(RawRequest request);
void run_add_raft_voter(RawRequest request);
void run_alter_client_quotas(RawRequest request);
void run_alter_configs(RawRequest request);
void run_alter_partition_reassignments(RawRequest request);
void run_alter_replica_log_dirs(RawRequest request);
void run_alter_share_group_offsets(RawRequest request);
void run_alter_user_scram_credentials(RawRequest request);
void run_api_versions(RawRequest request);
void run_backup_step(RawRequest request);
void run_call_registry(RawRequest request);
void run_consumer_group_describe(RawRequest request);
void run_consumer_group_heartbeat(RawRequest request);
void run_create_acls(RawRequest request);
void run_create_delegation_token(RawRequest request);
void run_create_partitions(RawRequest request);
void run_create_topics(RawRequest request);
void run_delete_acls(RawRequest request);
void run_delete_groups(RawRequest request);
void run_delete_records(RawRequest request);
void run_delete_share_group_offsets(RawRequest request);
void run_delete_topics(RawRequest request);
void run_describe_acls(RawRequest request);
void run_describe_client_quotas(RawRequest request);
void run_describe_cluster(RawRequest request);
void run_describe_configs(RawRequest request);
void run_describe_delegation_token(RawRequest request);
void run_describe_groups(RawRequest request);
void run_describe_log_dirs(RawRequest request);
void run_describe_producers(RawRequest request);
void run_describe_quorum(RawRequest request);
void run_describe_share_group_offsets(RawRequest request);
void run_describe_topic_partitions(RawRequest request);
void run_describe_transactions(RawRequest request);
void run_describe_user_scram_credentials(RawRequest request);
void run_elect_leaders(RawRequest request);
void run_end_txn(RawRequest request);
void run_expire_delegation_token(RawRequest request);
void run_fetch(RawRequest request);
void run_find_coordinator(RawRequest request);
void run_get_telemetry_subscriptions(RawRequest request);
void run_heartbeat(RawRequest request);
void run_incremental_alter_configs(RawRequest request);
void run_init_producer_id(RawRequest request);
void run_join_group(RawRequest request);
void run_leave_group(RawRequest request);
void run_list_config_resources(RawRequest request);
void run_list_groups(RawRequest request);
void run_list_offsets(RawRequest request);
void run_list_partition_reassignments(RawRequest request);
void run_list_transactions(RawRequest request);
void run_manage_backups(RawRequest request);
void run_manage_mirrors(RawRequest request);
void run_manage_trash(RawRequest request);
void run_measure_lag(RawRequest request);
void run_find_transactions(RawRequest request);
void run_metadata(RawRequest request);
void run_mirror_step(RawRequest request);
void run_offset_commit(RawRequest request);
void run_offset_delete(RawRequest request);
void run_offset_fetch(RawRequest request);
void run_offset_for_leader_epoch(RawRequest request);
void run_produce(RawRequest request);
void run_push_telemetry(RawRequest request);
void run_put_user(RawRequest request);
void run_registry_step(RawRequest request);
void run_remove_raft_voter(RawRequest request);
void run_renew_delegation_token(RawRequest request);
void run_sasl_authenticate(RawRequest request);
void run_sasl_handshake(RawRequest request);
void run_share_acknowledge(RawRequest request);
void run_share_fetch(RawRequest request);
void run_share_group_describe(RawRequest request);
void run_share_group_heartbeat(RawRequest request);
void run_streams_group_describe(RawRequest request);
void run_streams_group_heartbeat(RawRequest request);
void run_sync_group(RawRequest request);
void run_txn_offset_commit(RawRequest request);
void run_unregister_broker(RawRequest request);
void run_update_features(RawRequest request);
void run_write_txn_markers(RawRequest request);

}  // namespace millrace::server::handlers
