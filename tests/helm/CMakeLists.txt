# The Helm chart. The test generated_files checks the files that are derived from it.
add_test(NAME helm COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/helm_test.py -v)
set_tests_properties(helm PROPERTIES LABELS "helm;slow" SKIP_RETURN_CODE 77 TIMEOUT 300 COST 300)
