# A whole cluster in one thread, from a seed: cluster_sim. See docs/internals/simulation.md.
millrace_batches(units cluster_sim tests/sim
  SRCS bit_rot.cc broker_configs.cc broker_run.cc broker_run_stop.cc checks.cc clients.cc cluster.cc faults.cc faults_disks.cc faults_operators.cc group_member.cc
       group_truth.cc kafka_client.cc ledger.cc links.cc main.cc offsets_watcher.cc passing_client.cc reader.cc record_ages.cc scope.cc sim_admin.cc sim_node.cc sim_operator.cc sim_processes.cc
       trace.cc transactional_producer.cc truth.cc unclean_elections.cc crew.cc crew_member.cc
  APART group_member.cc)
add_executable(cluster_sim ${units})
target_link_libraries(cluster_sim PRIVATE broker_app broker_io_sim operator_controller operator_local operator_sim GTest::gtest)
set_target_properties(cluster_sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_precompile_headers(cluster_sim REUSE_FROM pch_library)

# Runs seeds 1, 2, … for MILLRACE_SIM_SECONDS, at the same time as all other tests, because many of these mostly wait. The last test waits for
# the end of the simulation.
if(NOT MILLRACE_SANITIZE)
  set(beside ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/beside.py)
  set(directory ${CMAKE_CURRENT_BINARY_DIR}/beside)
  add_test(NAME sim.begin COMMAND ${beside} begin $<TARGET_FILE:cluster_sim> ${directory})
  set_tests_properties(sim.begin PROPERTIES LABELS sim FIXTURES_SETUP simulation COST 1000000 TIMEOUT 60)
  add_test(NAME sim.cluster COMMAND ${beside} end ${directory})
  set_tests_properties(sim.cluster PROPERTIES LABELS sim FIXTURES_REQUIRED simulation COST -1 RUN_SERIAL ON TIMEOUT 100000)
endif()
add_test(NAME sim.same_seed_same_run COMMAND cluster_sim --seeds 3 --twice)
set_tests_properties(sim.same_seed_same_run PROPERTIES LABELS sim PROCESSORS 1 TIMEOUT 300)

# Checks that the bugs of `./dev mutants` still fit the source.
add_test(NAME sim.mutants_apply COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants/prove.py --check)
set_tests_properties(sim.mutants_apply PROPERTIES LABELS sim TIMEOUT 60)
