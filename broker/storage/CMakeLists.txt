find_package(nlohmann_json REQUIRED)  # of the tests

broker_library(storage
  PARTS disk batch segment producers compaction journal log
  SRCS
    batch/batch_check.cc batch/batch_records.cc batch/batch_scanner.cc batch/intact_batches.cc batch/record_walk.cc
    compaction/batch_filter.cc compaction/log_cleaner.cc compaction/offset_map.cc
    disk/bad_blocks.cc disk/disk_probe.cc disk/disk_reserve.cc disk/file_cache.cc disk/log_dir.cc
    disk/offset_checkpoint.cc disk/spare_descriptors.cc
    journal/journal_entry.cc journal/journal_file.cc journal/journal_replay.cc
    log/flusher.cc log/leader_epochs.cc log/log.cc log/log_append.cc log/log_backlog.cc log/log_cleaning.cc
    log/log_flush.cc log/log_open.cc log/log_read.cc log/log_recovery.cc log/log_retention.cc log/log_time.cc
    log/log_transactions.cc log/log_tiers.cc log/log_backup.cc log/journal.cc log/log_journal.cc
    producers/aborted_transactions.cc producers/producer_state.cc
    segment/index_file.cc segment/offset_index.cc segment/segment.cc segment/segment_file.cc segment/segment_read.cc
    segment/segment_recovery.cc segment/segment_walk.cc
  TESTS
    batch/client_batch_vectors_test.cc batch/recompression_test.cc
    compaction/log_cleaner_crash_test.cc compaction/log_cleaner_test.cc compaction/offset_map_test.cc
    compaction/tombstones_test.cc
    disk/bad_blocks_test.cc disk/disk_probe_test.cc disk/disk_reserve_test.cc disk/file_cache_test.cc
    disk/log_dir_test.cc
    log/flusher_test.cc log/log_append_test.cc log/log_backlog_test.cc log/log_close_test.cc log/log_compression_test.cc
    log/log_fuzz_test.cc log/log_read_compacted_test.cc log/log_read_test.cc log/log_recovery_test.cc
    log/log_retention_test.cc log/log_shortage_test.cc log/log_time_test.cc log/log_transactions_test.cc
    log/log_tiers_test.cc log/journal_test.cc
    producers/producer_state_test.cc
    segment/offset_index_test.cc
  LONG LogCleanerCrash.* *Fuzz.*
  DEPS io protocol
  TEST_DEPS io/sim io/posix
  TEST_LIBS nlohmann_json::nlohmann_json)

# Prints what appends, reads and checks cost on this machine's disk: log_bench [DIRECTORY]
add_executable(log_bench EXCLUDE_FROM_ALL log/log_bench.cc)
target_link_libraries(log_bench PRIVATE broker_storage broker_io_posix)

millrace_fuzzer(client_batch_fuzz SRCS batch/client_batch_fuzz.cc LIBS broker_storage)
add_dependencies(client_batch_fuzz protocol_corpus)
