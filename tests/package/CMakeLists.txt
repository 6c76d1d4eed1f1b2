# The packages of `./dev package`, made from this build and installed in a bare Debian system.
add_test(NAME package COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py -v)
set_tests_properties(package PROPERTIES LABELS "package;slow" SKIP_RETURN_CODE 77 TIMEOUT 1200 COST 800
  ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
