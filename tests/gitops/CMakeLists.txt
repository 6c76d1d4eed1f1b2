add_test(NAME gitops COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/gitops_test.py)
set_tests_properties(gitops PROPERTIES LABELS helm SKIP_RETURN_CODE 77 TIMEOUT 60)
