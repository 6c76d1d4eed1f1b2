# Tests of several processes or folders. Unit tests are in the folder of the code that they test.
# `./dev test` leaves out the tests with the label `slow`, and `./dev test --all` includes them.

# The clients are packages of Debian's Python. Another Python that is first in PATH does not find them.
find_program(DEBIAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)

# Tests of the default ports, such as 9092, start with ${own_network} and have ${default_ports} as a RESOURCE_LOCK. Each
# has its own network if the system allows that. Otherwise they run one at a time.
set(own_network ${CMAKE_CURRENT_SOURCE_DIR}/own-network)
set(default_ports "")
execute_process(COMMAND ${own_network} true RESULT_VARIABLE failed ERROR_QUIET)
if(failed)
  set(own_network "")
  set(default_ports port_9092)
endif()

# Tests across processes need little more than the product. The other test programs are built while those tests run.
add_test(NAME build COMMAND nice -n 19 ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR})
set_tests_properties(build PROPERTIES LABELS build TIMEOUT 7200 RESOURCE_LOCK compiler COST 10000)
if(NOT MILLRACE_SANITIZE AND NOT CMAKE_CROSSCOMPILING)  # these builds make only the chosen programs
  set_tests_properties(build PROPERTIES FIXTURES_SETUP test_programs)
endif()
if(MILLRACE_UNIT_PRESET)
  add_test(NAME build.unit COMMAND nice -n 19 ${CMAKE_COMMAND} --workflow --preset ${MILLRACE_UNIT_PRESET} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(build.unit PROPERTIES LABELS build TIMEOUT 7200 RESOURCE_LOCK compiler COST 10000 DEPENDS build FIXTURES_SETUP test_programs)
endif()

add_test(NAME tidy COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/cmake/check_tree.py ${CMAKE_SOURCE_DIR})
add_test(NAME report COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/report_test.py)
set_tests_properties(tidy report PROPERTIES LABELS tidy)

foreach(folder unit lint crds gitops helm monitoring fuzz sim conformance mirror schemas e2e bench manual local connect package)
  add_subdirectory(${folder})
endforeach()
