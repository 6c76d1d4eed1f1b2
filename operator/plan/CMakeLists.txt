operator_library(plan
  SRCS cluster_addresses.cc cluster_autoscaling.cc cluster_claims.cc cluster_growth.cc cluster_live.cc cluster_loss.cc cluster_lost_node.cc cluster_objects.cc cluster_offline_growth.cc cluster_offsets.cc cluster_plan.cc cluster_quorum.cc cluster_rebalance.cc cluster_restart.cc cluster_scale.cc cluster_security.cc user_plan.cc cluster_status.cc cluster_storage.cc ignored.cc maintenance.cc plan.cc refusals.cc replicas.cc restart_group.cc standing.cc steps.cc topic_plan.cc
  TESTS cluster_security_test.cc cluster_addresses_test.cc cluster_autoscaling_test.cc cluster_claims_test.cc cluster_data_test.cc cluster_growth_test.cc cluster_loss_test.cc cluster_lost_node_test.cc cluster_offline_growth_test.cc cluster_plan_test.cc cluster_restart_test.cc cluster_scale_test.cc cluster_storage_test.cc maintenance_test.cc replicas_test.cc standing_test.cc topic_plan_test.cc
  LONG ClusterScale.never_* ClusterRestart.never_* Autoscaling.a_steady_load_*
  DEPS desired admin)
