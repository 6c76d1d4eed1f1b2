# Kafka Connect on the local backend. connect_test(NAME) runs NAME_test.py. Tests that start a JVM are SLOW.
function(connect_test name)
  set(labels connect)
  if("SLOW" IN_LIST ARGN)
    list(APPEND labels slow)
  endif()
  add_test(NAME connect.${name} COMMAND ${own_network} ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(connect.${name} PROPERTIES LABELS "${labels}" RESOURCE_LOCK "${default_ports}" SKIP_RETURN_CODE 77
    TIMEOUT 900 COST 400 ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
  if("SLOW" IN_LIST ARGN)
    set_tests_properties(connect.${name} PROPERTIES FIXTURES_REQUIRED kafka_home)
  endif()
endfunction()

# The tests cannot download anything from their own networks.
add_test(NAME connect.jars COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/kafka_home.py)
set_tests_properties(connect.jars PROPERTIES LABELS "connect;slow" FIXTURES_SETUP kafka_home SKIP_RETURN_CODE 77 TIMEOUT 1000)

connect_test(command)
connect_test(command_worker SLOW)
connect_test(views)
connect_test(console_browser SLOW)
set_tests_properties(connect.console_browser PROPERTIES RESOURCE_LOCK "${default_ports};browser")
connect_test(connectors SLOW)
connect_test(faults)
connect_test(laptop SLOW)
connect_test(brokers SLOW)  # It waits for several polls.
connect_test(setup)
connect_test(workers SLOW)
connect_test(strimzi SLOW)
