broker_library(replication/links
  SRCS catch_up_pace.cc follower_link.cc follower_link_acks.cc follower_link_corrections.cc follower_links.cc isolation_guard.cc isr_keeper.cc leader_link.cc
       leader_link_send.cc leader_links.cc replicator.cc
  TESTS catch_up_pace_test.cc damage_test.cc isolation_guard_test.cc link_costs_test.cc replication_cluster_test.cc throttle_test.cc
  HOT_TESTS replication_sim_test.cc
  APART replication_sim_test.cc
  LONG ReplicationSim.* PaceTest.*
  DEPS replication
  TEST_DEPS io/posix io/sim)

# Prints what replication costs in one process: replication_bench DIRECTORY
add_executable(replication_bench EXCLUDE_FROM_ALL replication_bench.cc)
target_link_libraries(replication_bench PRIVATE broker_replication_links broker_io_posix)
