operator_library(controller
  PARTS observe execute reconcile
  SRCS
    observe/claim_growth.cc observe/cluster_views.cc observe/kafka_clients.cc observe/observe_brokers.cc
    observe/observe_cluster.cc observe/observe_events.cc observe/observe_lost_nodes.cc observe/observe_replicas.cc
    observe/mirror_views.cc observe/observe_topic.cc observe/rivals.cc observe/topic_index.cc
    execute/budgets.cc execute/events.cc execute/execute.cc execute/secrets.cc execute/status.cc
    reconcile/cluster_keys.cc reconcile/cluster_memory.cc reconcile/console_pass.cc reconcile/controller.cc
    reconcile/controller_statuses.cc reconcile/group_pass.cc reconcile/health_checks.cc reconcile/queue.cc
    reconcile/mirror_pass.cc reconcile/mirror_promotion.cc reconcile/schema_pass.cc reconcile/subject_rules.cc
    reconcile/node_networks.cc reconcile/reconciler.cc reconcile/steady_topics.cc reconcile/user_pass.cc
  TESTS
    observe/claim_growth_test.cc observe/observe_cluster_test.cc observe/observe_lost_nodes_test.cc
    observe/topic_index_test.cc
    execute/budgets_test.cc
    reconcile/console_pass_test.cc reconcile/controller_test.cc reconcile/convergence_test.cc
    reconcile/group_pass_test.cc reconcile/local_effect_test.cc reconcile/mirror_pass_test.cc reconcile/queue_test.cc
    reconcile/reconciler_brokers_test.cc reconcile/reconciler_namespaces_test.cc reconcile/reconciler_test.cc
    reconcile/restored_secrets_test.cc reconcile/rollout_test.cc reconcile/steady_topics_test.cc
    reconcile/node_networks_test.cc reconcile/schema_pass_test.cc reconcile/user_pass_test.cc
  LONG Convergence.* ControllerTest.two_thousand_* ControllerTest.*_costs_the_api_server_* ReconcilerOfThree.a_busy_cluster_*
    Rollouts.* Seeds/AnyFaults.*
  DEPS plan admin broker/schemas/client
  TEST_DEPS local sim broker/io/sim)
set_tests_properties(operator/controller PROPERTIES COST 800)  # the longest unit test
