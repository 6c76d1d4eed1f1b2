broker_library(mirror COLD KIND node
  PARTS source copy control host
  SRCS
    context.cc spec.cc
    source/batches.cc source/fetch_stream.cc source/settings_store.cc source/source.cc
    copy/agent.cc copy/copier.cc copy/fetcher.cc copy/fetcher_responses.cc copy/group_offsets.cc copy/share_offsets.cc
    copy/copy_reader.cc copy/key_check.cc copy/lost_keys.cc copy/partition_copy.cc copy/partition_copy_batches.cc
    control/access_here.cc
    control/access_rules.cc control/follow_gaps.cc control/follow_group_configs.cc control/source_groups.cc
    control/admin.cc control/driver.cc control/follow_access.cc control/follow_groups.cc control/follow_topics.cc
    control/promotion.cc control/promotion_forced.cc control/promotion_planned.cc control/standby.cc control/status.cc
    control/follow_schemas.cc control/promotion_schemas.cc control/truncation.cc control/verification.cc control/watch.cc
    host/mirrors.cc
  TESTS spec_test.cc control/access_rules_test.cc control/decisions_test.cc control/follow_groups_test.cc
    control/access_simulation_test.cc control/admin_test.cc control/follow_access_test.cc control/status_test.cc
    control/promotion_test.cc control/standby_test.cc control/truncation_test.cc
    copy/lost_keys_test.cc copy/partition_copy_test.cc source/fetch_stream_test.cc source/source_test.cc
  DEPS tiering groups kafka_client
  TEST_DEPS io/sim)
# GCC warns of local types in coroutine frames, because a batch includes the sources as if they were headers.
target_compile_options(broker_mirror PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
