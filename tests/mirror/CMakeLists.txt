# Mirrors between Millrace clusters. The tests in suites/ need Apache Kafka or take long, and run with ./dev suites.
add_test(NAME mirror.copy COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/copy_test.py -v)
set_tests_properties(mirror.copy PROPERTIES LABELS mirror SKIP_RETURN_CODE 77 TIMEOUT 300 COST 300
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
