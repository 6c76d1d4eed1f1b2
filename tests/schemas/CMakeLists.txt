# The schema registry with real brokers.
foreach(name mirrored restored registry_access registry_api registry_cluster registry_topic registry_validation serializers)
  add_test(NAME schemas.${name} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(schemas.${name} PROPERTIES LABELS schemas SKIP_RETURN_CODE 77 TIMEOUT 300 COST 20
    ENVIRONMENT "MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
endforeach()
set_property(TEST schemas.restored APPEND PROPERTY LABELS slow)  # It needs MinIO.
