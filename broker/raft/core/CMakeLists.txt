broker_library(raft/core
  SRCS
    configuration.cc
    core.cc
    core_append.cc
    core_commit.cc
    core_election.cc
    core_membership.cc
    core_replicate.cc
    core_snapshot.cc
    log_view.cc
  TESTS
    membership_test.cc
    parts_test.cc
    proposals_test.cc
    rules_test.cc
    schedules_test.cc
    simulation_test.cc
    snapshots_test.cc
  HOT_TESTS
    world_disk_test_support.cc
    world_run_test_support.cc
    world_test_support.cc
  LONG Simulation.*
  DEPS base)
