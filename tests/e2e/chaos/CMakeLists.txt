# Real brokers under machine faults. The clients are newer than Debian's: if Metadata responses overtake each other, librdkafka 2.0.2
# continues to produce to a lost leader.
find_program(DEBIAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
add_test(NAME chaos COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/chaos_test.py -v)
set_tests_properties(chaos PROPERTIES LABELS chaos SKIP_RETURN_CODE 77 TIMEOUT 900 RUN_SERIAL ON ENVIRONMENT
  "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};MILLRACE_SEED=1")
