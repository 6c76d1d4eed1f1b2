# The files of deploy/monitoring, and the autoscalers of deploy/kubernetes. cmake/install-tools installs Prometheus and promtool.
foreach(test alerts dashboards keda)
  add_test(NAME monitoring.${test} COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py -v)
  set_tests_properties(monitoring.${test} PROPERTIES LABELS "monitoring;slow" SKIP_RETURN_CODE 77 TIMEOUT 600
    ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endforeach()
set_tests_properties(monitoring.dashboards PROPERTIES RESOURCE_LOCK "${default_ports}" COST 300)
