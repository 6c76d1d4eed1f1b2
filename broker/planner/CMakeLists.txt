broker_library(planner
  SRCS disks.cc hard_rules.cc layout.cc load.cc new_partitions.cc planner.cc spread.cc tolerances.cc
  TESTS planner_test.cc
  DEPS base)

# Prints what a plan for a large cluster costs. `./dev bench --only scaling` runs it.
add_executable(planner_bench planner_bench.cc)
target_link_libraries(planner_bench PRIVATE broker_planner)
set_target_properties(planner_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
