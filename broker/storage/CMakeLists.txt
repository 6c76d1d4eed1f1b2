find_package(nlohmann_json REQUIRED)  # of the tests

broker_library(storage
  SRCS
    aborted_transactions.cc
    batch_check.cc
    batch_filter.cc
    batch_records.cc
    batch_scanner.cc
    disk_reserve.cc
    file_cache.cc
    flusher.cc
    index_file.cc
    intact_batches.cc
    leader_epochs.cc
    log.cc
    log_append.cc
    log_backlog.cc
    log_cleaner.cc
    log_cleaning.cc
    log_dir.cc
    log_flush.cc
    log_open.cc
    log_read.cc
    log_recovery.cc
    log_retention.cc
    log_time.cc
    log_transactions.cc
    offset_checkpoint.cc
    offset_index.cc
    offset_map.cc
    producer_state.cc
    record_walk.cc
    segment.cc
    segment_file.cc
    segment_read.cc
    segment_recovery.cc
    segment_walk.cc
    spare_descriptors.cc
  TESTS
    client_batch_vectors_test.cc
    disk_reserve_test.cc
    flusher_test.cc
    log_append_test.cc
    log_backlog_test.cc
    log_cleaner_crash_test.cc
    log_cleaner_test.cc
    log_close_test.cc
    log_compression_test.cc
    log_dir_test.cc
    log_fuzz_test.cc
    log_read_compacted_test.cc
    log_read_test.cc
    log_recovery_test.cc
    log_retention_test.cc
    log_shortage_test.cc
    log_time_test.cc
    log_transactions_test.cc
    offset_map_test.cc
    producer_state_test.cc
    recompression_test.cc
    tombstones_test.cc
  LONG LogCleanerCrash.* *Fuzz.*
  DEPS io protocol
  TEST_DEPS io/sim io/posix
  TEST_LIBS nlohmann_json::nlohmann_json)

# Prints what appends, reads and checks cost on this machine's disk: log_bench [DIRECTORY]
add_executable(log_bench EXCLUDE_FROM_ALL log_bench.cc)
target_link_libraries(log_bench PRIVATE broker_storage broker_io_posix)

millrace_fuzzer(client_batch_fuzz SRCS client_batch_fuzz.cc LIBS broker_storage)
add_dependencies(client_batch_fuzz protocol_corpus)
