# Containers of the image of `./dev image`, in the Docker engine at DOCKER_HOST.
foreach(test image compose testcontainers)
  add_test(NAME containers.${test} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py -v)
  set_tests_properties(containers.${test} PROPERTIES LABELS "containers;slow" SKIP_RETURN_CODE 77 TIMEOUT 900 COST 900 RESOURCE_LOCK docker)
endforeach()
set_tests_properties(containers.image PROPERTIES RESOURCE_LOCK "docker;port_9092")
