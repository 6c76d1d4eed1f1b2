# `millrace local`, end to end with real processes.
add_test(NAME local COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/local_test.py -v)
set_tests_properties(local PROPERTIES LABELS local RESOURCE_LOCK "${default_ports}" SKIP_RETURN_CODE 77 TIMEOUT 600 COST 700
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
add_test(NAME local.mirror COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/mirror_test.py -v)
set_tests_properties(local.mirror PROPERTIES LABELS local RESOURCE_LOCK "${default_ports}" SKIP_RETURN_CODE 77 TIMEOUT 300
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
add_test(NAME local.schemas COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/schemas_test.py -v)
set_tests_properties(local.schemas PROPERTIES LABELS local RESOURCE_LOCK "${default_ports}" SKIP_RETURN_CODE 77 TIMEOUT 300
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
# This one needs MinIO.
add_test(NAME local.recovery COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/recovery_test.py -v)
set_tests_properties(local.recovery PROPERTIES LABELS "local;slow" RESOURCE_LOCK "${default_ports}" SKIP_RETURN_CODE 77 TIMEOUT 600 COST 400
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
# This one also needs Chromium.
add_test(NAME local.console COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/console_test.py -v)
set_tests_properties(local.console PROPERTIES LABELS "local;slow" RESOURCE_LOCK "${default_ports};browser" SKIP_RETURN_CODE 77 TIMEOUT 900 COST 400
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
