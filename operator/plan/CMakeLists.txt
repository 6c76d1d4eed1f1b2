operator_library(plan
  PARTS volumes access bucket cluster rollout mirrors topics users
  SRCS
    cluster_objects.cc cluster_plan.cc managed_config.cc plan.cc replicas.cc rollout_state.cc standing.cc steps.cc
    volumes/cluster_claims.cc volumes/cluster_growth.cc volumes/cluster_loss.cc volumes/cluster_storage.cc
    access/cluster_addresses.cc access/cluster_console.cc access/cluster_ports.cc access/cluster_security.cc
    bucket/cluster_backup.cc bucket/cluster_object_storage.cc bucket/cluster_restore.cc
    cluster/broker_maintenance.cc
    cluster/cluster_advice.cc cluster/cluster_autoscaling.cc cluster/cluster_balancing.cc cluster/cluster_crashes.cc
    cluster/cluster_health.cc cluster/cluster_layout.cc cluster/cluster_live.cc cluster/cluster_lost_node.cc
    cluster/cluster_quorum.cc cluster/cluster_restart.cc cluster/cluster_room.cc cluster/cluster_scale.cc
    cluster/cluster_status.cc
    cluster/cluster_usage.cc cluster/cluster_withdrawal.cc cluster/ignored.cc cluster/maintenance.cc cluster/refusals.cc
    cluster/restart_group.cc
    rollout/before_tls.cc rollout/cluster_rollout.cc rollout/rollout_change.cc rollout/rollout_progress.cc rollout/rollout_record.cc
    mirrors/mirror_properties.cc mirrors/mirror_report.cc mirrors/mirror_settings.cc
    topics/topic_plan.cc
    users/user_plan.cc
  TESTS
    cluster_plan_test.cc replicas_test.cc standing_test.cc
    volumes/cluster_claims_test.cc volumes/cluster_data_test.cc volumes/cluster_growth_test.cc
    volumes/cluster_loss_test.cc volumes/cluster_lost_restore_test.cc volumes/cluster_offline_growth_test.cc
    volumes/cluster_storage_test.cc
    access/cluster_addresses_test.cc access/cluster_console_test.cc access/cluster_ports_test.cc
    access/cluster_security_test.cc
    bucket/cluster_object_storage_test.cc bucket/cluster_recovery_test.cc
    cluster/broker_maintenance_test.cc
    cluster/cluster_advice_test.cc cluster/cluster_autoscaling_test.cc cluster/cluster_balancing_test.cc
    cluster/cluster_health_test.cc cluster/cluster_live_test.cc cluster/cluster_lost_node_test.cc
    cluster/cluster_restart_test.cc cluster/cluster_scale_test.cc cluster/cluster_withdrawal_test.cc
    cluster/maintenance_test.cc
    rollout/cluster_rollout_test.cc
    mirrors/mirror_settings_test.cc
    topics/topic_plan_test.cc
  LONG ClusterScale.never_* ScaleModel.never_* ClusterRestart.never_* Autoscaling.a_steady_load_*
  DEPS desired admin broker/client_settings
  LIBS millrace_re2)
