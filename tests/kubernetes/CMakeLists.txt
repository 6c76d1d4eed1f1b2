# Clusters on real Kubernetes, whichever KUBECONFIG names. Its nodes need the image of `./dev image`.
# The tests of a group call share_operator() with the same values, and run side by side. Each other test has the cluster
# to itself, because it stops nodes, the API server or the operator, or changes the installation.
set(default_values connect console growth restore security)
set(external_metrics hpa lag)
set(all ${default_values} ${external_metrics} game_day install large lifecycle soak trouble)
foreach(test IN LISTS all)
  # The groups start last. A test that needs several slots would otherwise wait until all smaller tests are done.
  set(companions ${test})
  set(size COST 3000 PROCESSORS 2)
  if(test IN_LIST default_values)
    set(companions ${default_values})
    set(size COST 2500)
  elseif(test IN_LIST external_metrics)
    set(companions ${external_metrics})
    set(size COST 2000)
  endif()
  set(locks "")
  foreach(other IN LISTS all)
    if(NOT other IN_LIST companions)
      list(APPEND locks kubernetes_${test}_${other} kubernetes_${other}_${test})
    endif()
  endforeach()
  add_test(NAME kubernetes.${test} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py -v)
  set_tests_properties(kubernetes.${test} PROPERTIES LABELS "kubernetes;slow" SKIP_RETURN_CODE 77 TIMEOUT 900 ${size} RESOURCE_LOCK "${locks}")
endforeach()
# These limit the pause of writes during restarts, and need two cores for themselves. They run before all other tests.
set_tests_properties(kubernetes.large kubernetes.lifecycle PROPERTIES RUN_SERIAL ON COST 20000 LABELS "alone;kubernetes;slow")
# It is the longest of its group, so it starts first. It also needs the images of connect_images/build.py.
set_tests_properties(kubernetes.connect PROPERTIES COST 2600 TIMEOUT 1500)
set_tests_properties(kubernetes.soak PROPERTIES ENVIRONMENT MILLRACE_SEED=1)
# It reports each alert that none of its own faults explains, so other tests must not starve its pods or its bucket.
set_tests_properties(kubernetes.game_day PROPERTIES RUN_SERIAL ON COST 19000 LABELS "alone;kubernetes;slow" TIMEOUT 1500
  ENVIRONMENT MILLRACE_SEED=1)
add_test(NAME game_day.checks COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/game_day_checks_test.py)
