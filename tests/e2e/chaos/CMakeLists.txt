# Real brokers under machine faults. The clients are newer than Debian's: if Metadata responses overtake each other, librdkafka 2.0.2
# continues to produce to a lost leader.
add_test(NAME chaos COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/chaos_test.py -v)
set_tests_properties(chaos PROPERTIES LABELS "chaos;slow" SKIP_RETURN_CODE 77 TIMEOUT 900 COST 900 ENVIRONMENT
  "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};MILLRACE_SEED=1")
