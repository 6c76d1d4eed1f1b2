broker_library(metadata COLD
  PARTS image config commands records state placement controller
  SRCS
    config/added_listeners.cc config/balancing_config.cc config/connection_overrides.cc config/effective_config.cc config/group_config.cc
    config/rack_networks.cc
    config/group_config_table.cc config/idle_config.cc config/idle_notices.cc config/metadata_config.cc
    config/client_metrics_config.cc config/group_properties.cc config/topic_config.cc
    controller/controller.cc controller/decide_acls.cc controller/decide_brokers.cc controller/decide_configs.cc
    controller/decide_deletion.cc controller/decide_drain.cc controller/decide_features.cc
    controller/decide_heartbeat.cc controller/decide_partitions.cc controller/decide_permits.cc
    controller/decide_quotas.cc controller/decide_tick.cc controller/decide_tokens.cc controller/decide_topics.cc
    controller/decide_users.cc controller/decide_tiers.cc controller/decide_recovery.cc controller/decide_trash.cc
    config/mirrored_config.cc controller/decide_mirrored_access.cc controller/decide_mirrored_topics.cc
    controller/decide_mirrors.cc image/mirrors.cc
    records/image_builder_mirrors.cc records/mirror_records.cc controller/decide_schemas.cc
    image/image_store.cc image/listener.cc image/topic_name.cc image/tiers.cc image/recovery.cc image/earlier_backup.cc
    placement/balancer.cc placement/balancer_moves.cc placement/decide_decommission.cc placement/decide_growth.cc placement/decide_reassignment.cc
    placement/decide_rebalance.cc placement/leader_balance.cc placement/placement.cc placement/present_leaders.cc
    placement/disk_room.cc placement/outage.cc placement/partition_limits.cc placement/preview.cc
    placement/survey.cc placement/time_left.cc
    records/access_records.cc records/image_builder.cc records/image_builder_access.cc records/records.cc
    records/image_builder_tiers.cc records/tier_records.cc records/image_builder_recovery.cc records/recovery_records.cc
    state/accepted_loss.cc state/automatic_moves.cc state/balancer_state.cc state/cluster_report.cc state/controller_state.cc state/load_table.cc
    state/log_search.cc state/recovery_report.cc state/throttled_moves.cc
    state/partition_changes.cc state/partition_rules.cc state/replica_index.cc
  HOT
    image/client_quotas.cc image/cluster_image.cc
  TESTS
    config/added_listeners_test.cc config/client_metrics_config_test.cc config/group_config_test.cc
    controller/cluster_history_test.cc controller/controller_test.cc controller/decide_access_test.cc
    controller/decide_brokers_test.cc controller/decide_configs_test.cc controller/decide_drain_test.cc
    controller/decide_features_test.cc controller/decide_heartbeat_test.cc controller/decide_partitions_test.cc
    controller/decide_permits_test.cc controller/decide_quotas_test.cc controller/decide_topics_test.cc
    controller/decide_mirrors_test.cc controller/decide_tiers_test.cc controller/decide_recovery_test.cc
    placement/balancer_test.cc placement/balancer_moves_test.cc placement/outage_test.cc placement/preview_test.cc
    placement/decide_reassignment_test.cc placement/decide_rebalance_test.cc placement/partition_limits_test.cc
    placement/placement_test.cc state/fail_over_test.cc
    records/image_builder_test.cc records/records_test.cc
    state/accepted_loss_test.cc state/cluster_report_test.cc state/load_table_test.cc state/log_search_test.cc state/partition_rules_test.cc
  APART
    config/group_config_table.cc config/idle_config.cc config/metadata_config.cc config/topic_config.cc
  LONG ClusterHistory.*
  DEPS acl machine planner)
