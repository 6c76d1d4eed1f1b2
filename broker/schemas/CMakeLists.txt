broker_library(schemas COLD
  PARTS store api host
  SRCS
    store/entry.cc store/json_fields.cc store/parsed_schemas.cc store/records.cc store/store.cc
    api/call.cc api/candidate.cc api/contracts.cc api/deletion.cc api/queries.cc api/registration.cc api/routes.cc
    api/mirroring.cc api/settings.cc
    host/fair_turns.cc host/http_port.cc host/leader.cc host/local_copy.cc host/record_validation.cc host/registry.cc
    host/service.cc host/takeover.cc
  TESTS api/history_test.cc api/requests_test.cc host/fair_turns_test.cc
  DEPS schemas/formats http/server replication security
  TEST_DEPS io/sim)
# GCC warns of local types in coroutine frames, because a batch includes the sources as if they were headers.
target_compile_options(broker_schemas PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
target_compile_definitions(broker_schemas PRIVATE MILLRACE_VERSION="${PROJECT_VERSION}")
