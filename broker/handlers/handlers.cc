#include "broker/handlers/handlers.h"

#include <array>

#include "broker/metadata/image/features.h"
#include "broker/protocol/api_key.h"

namespace millrace::server::handlers {
namespace {

using protocol::ApiKey;

Handler serve(ApiKey api, int16_t version_min, int16_t version_max, void (*run)(RawRequest)) {
  return {
      .api = api, .version_min = version_min, .version_max = version_max, .advertised_min = version_min, .run = run};
}

Handler on_controller(ApiKey api, int16_t version_min, int16_t version_max, void (*run)(RawRequest)) {
  Handler row = serve(api, version_min, version_max, run);
  row.on_controller = true;
  return row;
}

Handler on_controller_again(ApiKey api, int16_t version_min, int16_t version_max, void (*run)(RawRequest)) {
  Handler row = on_controller(api, version_min, version_max, run);
  row.knows_repeats = true;
  return row;
}

Handler from_level(int16_t level, Handler row) {
  row.level_min = level;
  return row;
}

Handler transactional(ApiKey api, int16_t version_min, int16_t version_max, void (*run)(RawRequest)) {
  return from_level(metadata::kTransactionsLevel, serve(api, version_min, version_max, run));
}

Handler of_security(ApiKey api, int16_t version_min, int16_t version_max, void (*run)(RawRequest)) {
  return from_level(metadata::kSecurityLevel, on_controller(api, version_min, version_max, run));
}

}  // namespace

std::span<const Handler> table() {
  // Add a row when its API works as clients expect. The version ranges include every supported client. Produce is
  // advertised from version 0, but versions before 3 are refused: otherwise older librdkafka turns compression off
  // (KAFKA-18659).
  static const std::array kTable{
      Handler{.api = ApiKey::produce, .version_min = 3, .version_max = 13, .advertised_min = 0, .run = run_produce},
      serve(ApiKey::fetch, 4, 18, run_fetch),
      serve(ApiKey::list_offsets, 1, 11, run_list_offsets),
      serve(ApiKey::metadata, 0, 13, run_metadata),
      serve(ApiKey::offset_commit, 1, 10, run_offset_commit),
      serve(ApiKey::offset_fetch, 1, 10, run_offset_fetch),
      serve(ApiKey::find_coordinator, 0, 6, run_find_coordinator),
      serve(ApiKey::join_group, 0, 9, run_join_group),
      serve(ApiKey::heartbeat, 0, 4, run_heartbeat),
      serve(ApiKey::leave_group, 0, 5, run_leave_group),
      serve(ApiKey::sync_group, 0, 5, run_sync_group),
      serve(ApiKey::describe_groups, 0, 6, run_describe_groups),
      serve(ApiKey::list_groups, 0, 5, run_list_groups),
      serve(ApiKey::sasl_handshake, 0, 1, run_sasl_handshake),
      serve(ApiKey::api_versions, 0, 5, run_api_versions),
      on_controller_again(ApiKey::create_topics, 0, 7, run_create_topics),
      on_controller(ApiKey::delete_topics, 0, 6, run_delete_topics),
      serve(ApiKey::delete_records, 0, 2, run_delete_records),
      serve(ApiKey::init_producer_id, 0, 5, run_init_producer_id),
      serve(ApiKey::offset_for_leader_epoch, 0, 4, run_offset_for_leader_epoch),
      transactional(ApiKey::add_partitions_to_txn, 0, 5, run_add_partitions_to_txn),
      transactional(ApiKey::add_offsets_to_txn, 0, 4, run_add_offsets_to_txn),
      transactional(ApiKey::end_txn, 0, 5, run_end_txn),
      transactional(ApiKey::write_txn_markers, 1, 2, run_write_txn_markers),
      transactional(ApiKey::txn_offset_commit, 0, 6, run_txn_offset_commit),
      serve(ApiKey::describe_acls, 1, 3, run_describe_acls),
      of_security(ApiKey::create_acls, 1, 3, run_create_acls),
      of_security(ApiKey::delete_acls, 1, 3, run_delete_acls),
      serve(ApiKey::describe_configs, 0, 4, run_describe_configs),
      on_controller(ApiKey::alter_configs, 0, 2, run_alter_configs),
      serve(ApiKey::alter_replica_log_dirs, 1, 2, run_alter_replica_log_dirs),
      serve(ApiKey::describe_log_dirs, 0, 5, run_describe_log_dirs),
      serve(ApiKey::sasl_authenticate, 0, 2, run_sasl_authenticate),
      on_controller(ApiKey::create_partitions, 0, 3, run_create_partitions),
      of_security(ApiKey::create_delegation_token, 1, 3, run_create_delegation_token),
      of_security(ApiKey::renew_delegation_token, 1, 2, run_renew_delegation_token),
      of_security(ApiKey::expire_delegation_token, 1, 2, run_expire_delegation_token),
      serve(ApiKey::describe_delegation_token, 1, 3, run_describe_delegation_token),
      serve(ApiKey::delete_groups, 0, 3, run_delete_groups),
      on_controller(ApiKey::elect_leaders, 0, 2, run_elect_leaders),
      on_controller(ApiKey::incremental_alter_configs, 0, 1, run_incremental_alter_configs),
      on_controller(ApiKey::alter_partition_reassignments, 0, 1, run_alter_partition_reassignments),
      on_controller(ApiKey::list_partition_reassignments, 0, 0, run_list_partition_reassignments),
      serve(ApiKey::offset_delete, 0, 0, run_offset_delete),
      from_level(metadata::kQuotasLevel, serve(ApiKey::describe_client_quotas, 0, 1, run_describe_client_quotas)),
      from_level(metadata::kQuotasLevel, on_controller(ApiKey::alter_client_quotas, 0, 1, run_alter_client_quotas)),
      serve(ApiKey::describe_user_scram_credentials, 0, 0, run_describe_user_scram_credentials),
      of_security(ApiKey::alter_user_scram_credentials, 0, 0, run_alter_user_scram_credentials),
      on_controller(ApiKey::describe_quorum, 0, 2, run_describe_quorum),
      on_controller(ApiKey::update_features, 0, 2, run_update_features),
      serve(ApiKey::describe_cluster, 0, 2, run_describe_cluster),
      serve(ApiKey::describe_producers, 0, 0, run_describe_producers),
      on_controller(ApiKey::unregister_broker, 0, 0, run_unregister_broker),
      transactional(ApiKey::describe_transactions, 0, 0, run_describe_transactions),
      transactional(ApiKey::list_transactions, 0, 2, run_list_transactions),
      from_level(metadata::kConsumerGroupsLevel,
                 serve(ApiKey::consumer_group_heartbeat, 0, 1, run_consumer_group_heartbeat)),
      from_level(metadata::kConsumerGroupsLevel,
                 serve(ApiKey::consumer_group_describe, 0, 1, run_consumer_group_describe)),
      from_level(metadata::kClientMetricsLevel,
                 serve(ApiKey::get_telemetry_subscriptions, 0, 0, run_get_telemetry_subscriptions)),
      from_level(metadata::kClientMetricsLevel, serve(ApiKey::push_telemetry, 0, 0, run_push_telemetry)),
      serve(ApiKey::list_config_resources, 0, 1, run_list_config_resources),
      serve(ApiKey::describe_topic_partitions, 0, 0, run_describe_topic_partitions),
      from_level(metadata::kShareGroupsLevel, serve(ApiKey::share_group_heartbeat, 1, 1, run_share_group_heartbeat)),
      from_level(metadata::kShareGroupsLevel, serve(ApiKey::share_group_describe, 1, 1, run_share_group_describe)),
      from_level(metadata::kShareGroupsLevel, serve(ApiKey::share_fetch, 1, 2, run_share_fetch)),
      from_level(metadata::kShareGroupsLevel, serve(ApiKey::share_acknowledge, 1, 2, run_share_acknowledge)),
      on_controller(ApiKey::add_raft_voter, 0, 1, run_add_raft_voter),
      on_controller(ApiKey::remove_raft_voter, 0, 0, run_remove_raft_voter),
      from_level(metadata::kStreamsGroupsLevel,
                 serve(ApiKey::streams_group_heartbeat, 0, 1, run_streams_group_heartbeat)),
      from_level(metadata::kStreamsGroupsLevel,
                 serve(ApiKey::streams_group_describe, 0, 1, run_streams_group_describe)),
      from_level(metadata::kShareGroupsLevel,
                 serve(ApiKey::describe_share_group_offsets, 0, 1, run_describe_share_group_offsets)),
      from_level(metadata::kShareGroupsLevel,
                 serve(ApiKey::alter_share_group_offsets, 0, 0, run_alter_share_group_offsets)),
      from_level(metadata::kShareGroupsLevel,
                 serve(ApiKey::delete_share_group_offsets, 0, 0, run_delete_share_group_offsets)),
      Handler{.api = ApiKey::measure_lag, .run = run_measure_lag, .is_private = true},
      Handler{.api = ApiKey::put_user, .run = run_put_user, .on_controller = true, .is_private = true},
      Handler{.api = ApiKey::manage_trash, .run = run_manage_trash, .on_controller = true, .is_private = true},
      Handler{.api = ApiKey::manage_backups, .run = run_manage_backups, .on_controller = true, .is_private = true},
      Handler{.api = ApiKey::manage_mirrors, .run = run_manage_mirrors, .on_controller = true, .is_private = true},
      Handler{.api = ApiKey::call_registry, .run = run_call_registry, .is_private = true},
  };
  return kTable;
}

std::span<const Handler> table_for_brokers() {
  static const std::array kTable{
      serve(ApiKey::produce, 9, 9, run_produce),  // for the audit log and dead letters
      serve(ApiKey::add_partitions_to_txn, 0, 5, run_add_partitions_to_txn),
      serve(ApiKey::write_txn_markers, 1, 2, run_write_txn_markers),
      serve(ApiKey::measure_lag, 0, 0, run_measure_lag),
      serve(ApiKey::backup_step, 0, 0, run_backup_step),
      serve(ApiKey::access_share_state, 0, 0, run_access_share_state),
      serve(ApiKey::mirror_step, 0, 0, run_mirror_step),
      serve(ApiKey::registry_step, 0, 0, run_registry_step),
      serve(ApiKey::find_transactions, 0, 0, run_find_transactions),
  };
  return kTable;
}

}  // namespace millrace::server::handlers
