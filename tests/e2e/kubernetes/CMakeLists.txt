# Clusters on real Kubernetes, whichever KUBECONFIG names. Its nodes need the image of `./dev image`.
find_program(DEBIAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
foreach(test growth install lag large lifecycle security soak trouble)
  add_test(NAME kubernetes.${test} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py -v)
  set_tests_properties(kubernetes.${test} PROPERTIES LABELS kubernetes SKIP_RETURN_CODE 77 TIMEOUT 900 RUN_SERIAL ON)
endforeach()
set_tests_properties(kubernetes.soak PROPERTIES ENVIRONMENT MILLRACE_SEED=1)
