# The resource definitions in a real API server.
add_test(NAME crds COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/crds_test.py -v)
set_tests_properties(crds PROPERTIES LABELS "crds;slow" SKIP_RETURN_CODE 77 TIMEOUT 300 COST 300)
# The operator's Services there.
add_test(NAME crds.services COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/services_test.py -v)
set_tests_properties(crds.services PROPERTIES LABELS "crds;slow" SKIP_RETURN_CODE 77 TIMEOUT 300 COST 300 ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
