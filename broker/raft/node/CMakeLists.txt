broker_library(raft/node
  SRCS
    applier.cc
    disk.cc
    driver.cc
    driver_requests.cc
    entry_codec.cc
    introductions.cc
    log_birth.cc
    log_check.cc
    node.cc
    quorum_state.cc
    snapshot_file.cc
    store.cc
    store_former.cc
    store_open.cc
    store_snapshot.cc
    tail_rewrite.cc
  TESTS
    log_birth_test.cc
    node_chaos_test.cc
    node_test.cc
    store_crash_test.cc
    store_damage_test.cc
    store_recovery_test.cc
    store_test.cc
  HOT_TESTS node_test_support.cc
  APART snapshot_file.cc
  LONG NodeChaos.* Store*Test.*
  DEPS raft/core storage
  TEST_DEPS io/sim io/posix)

# Prints what three nodes in one process commit on this machine's disk: raft_node_bench DIRECTORY [SECONDS]
add_executable(raft_node_bench EXCLUDE_FROM_ALL node_bench.cc)
target_link_libraries(raft_node_bench PRIVATE broker_raft_node broker_io_posix)
