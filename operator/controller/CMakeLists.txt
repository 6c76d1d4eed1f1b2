operator_library(controller
  PARTS observe execute engine kinds
  SRCS
    observe/claim_growth.cc observe/cluster_views.cc observe/kafka_clients.cc observe/observe_brokers.cc
    observe/observe_cluster.cc observe/observe_events.cc observe/observe_lost_nodes.cc observe/observe_replicas.cc
    observe/mirror_views.cc
    execute/budgets.cc execute/events.cc execute/execute.cc execute/secrets.cc execute/status.cc
    engine/cache.cc engine/driver.cc engine/engine.cc engine/queue.cc
    kinds/cluster.cc kinds/cluster_keys.cc kinds/console_pass.cc kinds/group.cc kinds/health_checks.cc kinds/issuer_ca.cc
    kinds/mirror.cc kinds/mirror_promotion.cc kinds/node_networks.cc kinds/schema.cc kinds/steady_topics.cc kinds/topic.cc kinds/user.cc
    kinds/tenant_mirrors.cc kinds/user_observation.cc kinds/user_steps.cc kinds/user_turns.cc
  TESTS
    observe/claim_growth_test.cc observe/observe_cluster_test.cc observe/observe_lost_nodes_test.cc
    execute/budgets_test.cc engine/cache_test.cc engine/queue_test.cc
    kinds/console_pass_test.cc kinds/controller_test.cc kinds/convergence_test.cc
    kinds/group_pass_test.cc kinds/issuer_ca_test.cc kinds/local_effect_test.cc kinds/mirror_pass_test.cc
    kinds/mirror_promotion_test.cc kinds/tenant_mirrors_test.cc
    kinds/reconciler_brokers_test.cc kinds/reconciler_namespaces_test.cc kinds/reconciler_test.cc
    kinds/restored_secrets_test.cc kinds/rollout_test.cc kinds/steady_topics_test.cc
    kinds/node_networks_test.cc kinds/schema_pass_test.cc kinds/user_pass_test.cc kinds/user_turns_test.cc
  LONG Convergence.* ControllerTest.two_thousand_* ControllerTest.*_costs_the_api_server_* ReconcilerOfThree.a_busy_cluster_*
    Rollouts.* Seeds/AnyFaults.* SteadyUsersTest.many_*
  DEPS plan admin broker/schemas/client
  TEST_DEPS local sim broker/io/sim)
set_tests_properties(operator/controller PROPERTIES COST 800)  # the longest unit test
