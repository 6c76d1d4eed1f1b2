broker_library(tiering COLD
  SRCS
    block_cache.cc block_read.cc bucket.cc collector.cc damage.cc format.cc keys.cc manifests.cc ownership.cc packing.cc rebuild.cc
    compaction.cc remote_reader.cc revision.cc store_identity.cc tiered_storage.cc tiered_storage_moves.cc
    time_search.cc uploader.cc
  TESTS collector_test.cc compaction_test.cc damage_test.cc format_test.cc remote_reader_test.cc uploader_test.cc
  DEPS control objects
  TEST_DEPS io/sim objects/sim)
# GCC warns of local types in coroutine frames, because a batch includes the sources as if they were headers.
target_compile_options(broker_tiering PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
