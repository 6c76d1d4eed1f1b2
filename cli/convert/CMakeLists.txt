cli_library(convert KIND operator
  SRCS broker_template.cc cluster.cc connect.cc connect_java.cc connect_plugins.cc connect_pods.cc connector.cc convert.cc field_rules.cc
       listener.cc listeners.cc marks.cc mirror_maker.cc notes.cc placeholders.cc plain_files.cc pods.cc properties.cc
       storage.cc topic.cc user.cc
  TESTS broker_template_test.cc connect_test.cc convert_test.cc listeners_test.cc notes_test.cc plain_files_test.cc
        storage_test.cc user_test.cc
  DEPS operator/desired
  TEST_DEPS operator/plan)

file(GLOB seeds ${CMAKE_SOURCE_DIR}/tests/data/manifest_fuzz/* ${CMAKE_SOURCE_DIR}/tests/crds/samples/*.yaml
     ${CMAKE_SOURCE_DIR}/deploy/local/*.yaml)
# With libFuzzer it takes its sources one by one, because the library needs most of the broker.
if(MILLRACE_FUZZ)
  get_target_property(own cli_convert SOURCES)
  millrace_batches(tables manifest_fuzz_tables broker
    SRCS acl/acl.cc metadata/image/client_quotas.cc metadata/config/connection_overrides.cc metadata/config/effective_config.cc
         metadata/config/rack_networks.cc properties/former_properties.cc properties/kafka_demands.cc
         properties/kafka_properties.cc properties/properties.cc properties/properties_file.cc)
  # The converter needs one function of each. Without sanitizers, the linker drops the others and all that they call.
  millrace_batches(reserved manifest_fuzz_reserved operator/desired SRCS config_map.cc security.cc)
  millrace_batches(keys manifest_fuzz_keys broker/metadata/config SRCS client_metrics_config.cc group_properties.cc)
  list(APPEND reserved ${keys})
  set_source_files_properties(${reserved} PROPERTIES COMPILE_OPTIONS -fno-sanitize=all)
  set(broker ${CMAKE_SOURCE_DIR}/broker)
  millrace_fuzzer(manifest_fuzz SRCS manifest_fuzz.cc ${own} ${tables} ${reserved}
    ${broker}/metadata/config/balancing_config.cc ${broker}/metadata/config/idle_config.cc ${broker}/metadata/config/metadata_config.cc
    ${broker}/metadata/config/topic_config.cc ${broker}/security/security_config.cc
    LIBS operator_api SEEDS ${seeds})
  target_compile_options(manifest_fuzz PRIVATE -ffunction-sections -fdata-sections)
  target_link_options(manifest_fuzz PRIVATE LINKER:--gc-sections)
else()
  millrace_fuzzer(manifest_fuzz SRCS manifest_fuzz.cc LIBS cli_convert SEEDS ${seeds})
endif()
