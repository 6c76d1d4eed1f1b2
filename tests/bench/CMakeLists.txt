# The load programs of ./dev bench; bench.py runs them and prints.
add_executable(load EXCLUDE_FROM_ALL load.cc)
target_link_libraries(load PRIVATE rdkafka)
# rd_kafka_producev()'s macros are statement expressions.
target_compile_options(load PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-gnu-statement-expression>)
add_executable(paced EXCLUDE_FROM_ALL paced.cc)
target_link_libraries(paced PRIVATE rdkafka)
add_executable(transfer EXCLUDE_FROM_ALL transfer.cc)
target_link_libraries(transfer PRIVATE rdkafka)
set_target_properties(load paced transfer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

find_package(OpenSSL REQUIRED)
add_executable(requests requests.cc)
target_link_libraries(requests PRIVATE OpenSSL::SSL)
add_executable(floor floor.cc)
target_link_options(floor PRIVATE -pthread)
add_executable(floor_uring floor_uring.cc)
target_link_options(floor_uring PRIVATE -pthread)
add_executable(share_load share_load.cc)
target_link_libraries(share_load PRIVATE broker_protocol)
add_executable(delay_line delay_line.cc)
set_target_properties(requests floor floor_uring share_load delay_line PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# Prints what several ways of appending to a file cost: bench_appends DIRECTORY
add_executable(bench_appends EXCLUDE_FROM_ALL appends.cc)

# Prints what the controller's decisions cost with 100,000 partitions: bench_decisions
add_executable(bench_decisions EXCLUDE_FROM_ALL decisions.cc)
target_link_libraries(bench_decisions PRIVATE broker_metadata)

# Prints what a check of ACLs costs: bench_acls
add_executable(bench_acls EXCLUDE_FROM_ALL acls.cc)
target_link_libraries(bench_acls PRIVATE broker_security broker_io_posix)

# The minimal server of ./dev bench --schemas.
add_executable(http_floor EXCLUDE_FROM_ALL http_floor.cc)
target_link_libraries(http_floor PRIVATE broker_http_server broker_io_posix)
set_target_properties(http_floor PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

set(programs load paced transfer requests floor floor_uring share_load delay_line planner_bench)
add_custom_target(benchmarks DEPENDS ${programs} http_floor)
# The benchmarks assert nothing, so this test only keeps their programs and modules from going stale.
millrace_test(bench.programs 60 gate COMMAND ${DEBIAN_PYTHON} -B -m tests.bench.bench --help NEEDS ${programs})
