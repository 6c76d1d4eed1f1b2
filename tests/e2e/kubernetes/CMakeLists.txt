# Clusters on real Kubernetes, whichever KUBECONFIG names. Its nodes need the image of `./dev image`.
foreach(test console growth hpa install lag large lifecycle restore security soak trouble)
  add_test(NAME kubernetes.${test} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py -v)
  set_tests_properties(kubernetes.${test} PROPERTIES LABELS "kubernetes;slow" SKIP_RETURN_CODE 77 TIMEOUT 900 COST 2000 PROCESSORS 3
    RESOURCE_LOCK "kubernetes_a;kubernetes_b")
endforeach()
# Only these two can share the cluster. The others stop nodes, the API server or the operator, or change its installation.
set_tests_properties(kubernetes.growth PROPERTIES RESOURCE_LOCK kubernetes_a COST 3000 PROCESSORS 2)
set_tests_properties(kubernetes.security PROPERTIES RESOURCE_LOCK kubernetes_b COST 3000 PROCESSORS 2)
# These limit the pause of writes during restarts, and need two cores for themselves.
set_tests_properties(kubernetes.large kubernetes.lifecycle PROPERTIES RUN_SERIAL ON COST 1)
set_tests_properties(kubernetes.soak PROPERTIES ENVIRONMENT MILLRACE_SEED=1)
