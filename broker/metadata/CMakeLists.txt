broker_library(metadata COLD
  SRCS accepted_loss.cc added_listeners.cc cluster_report.cc controller.cc controller_state.cc decide_brokers.cc decide_configs.cc decide_decommission.cc
       decide_deletion.cc decide_drain.cc decide_features.cc decide_growth.cc decide_heartbeat.cc decide_partitions.cc decide_permits.cc
       decide_reassignment.cc decide_rebalance.cc decide_tick.cc decide_topics.cc effective_config.cc image_builder.cc image_store.cc
       leader_balance.cc listener.cc log_search.cc metadata_config.cc partition_changes.cc partition_rules.cc placement.cc records.cc
       replica_index.cc spread.cc topic_config.cc topic_name.cc connection_overrides.cc decide_quotas.cc group_config.cc
       group_config_table.cc idle_config.cc idle_notices.cc
       access_records.cc decide_acls.cc decide_tokens.cc decide_users.cc image_builder_access.cc
  HOT acl.cc client_quotas.cc cluster_image.cc
  TESTS accepted_loss_test.cc cluster_history_test.cc cluster_report_test.cc controller_test.cc decide_brokers_test.cc decide_configs_test.cc
        decide_features_test.cc decide_heartbeat_test.cc decide_drain_test.cc decide_partitions_test.cc decide_permits_test.cc
        decide_reassignment_test.cc decide_rebalance_test.cc decide_topics_test.cc image_builder_test.cc log_search_test.cc partition_rules_test.cc
        placement_test.cc records_test.cc decide_quotas_test.cc group_config_test.cc added_listeners_test.cc decide_access_test.cc
  APART group_config_table.cc idle_config.cc metadata_config.cc spread.cc topic_config.cc
  LONG ClusterHistory.*
  DEPS machine)
