broker_library(control COLD
  SRCS
    balancer_runner.cc broker_lifecycle.cc controller_client.cc controller_host.cc controller_proxy.cc gone_watch.cc isr_changer.cc
    metadata_machine.cc metadata_quorum.cc partition_meter.cc quorum_contacts.cc refusals.cc voter_changes.cc
  HOT
    cluster_clock.cc load_meter.cc
  TESTS
    broker_lifecycle_test.cc controller_client_test.cc controller_host_test.cc gone_watch_test.cc isr_changer_test.cc
    leader_knowledge_test.cc load_meter_test.cc metadata_machine_test.cc metadata_quorum_test.cc quorum_contacts_test.cc
    cluster_clock_test.cc partition_meter_test.cc refusals_test.cc voter_changes_test.cc
  DEPS metadata raft/node replication
  TEST_DEPS io/posix io/sim)
