#pragma once

#include <array>

#include "broker/base/config_table.h"

namespace millrace::storage {

// Configuration keys that all logs of a broker share, read once at start. Topic keys are in metadata/.
inline constexpr ConfigKey kOpenFilesMax{
    .name = "millrace.log.open.files.max",
    .type = ConfigType::int32,
    .fallback = "0",
    .min = 0,
    .doc =
        "Maximum number of segment and index files that the broker keeps open. The broker closes the least recently "
        "used file when it needs another one. 0 means an eighth of the process's limit of open files, but between "
        "1,000 and 65,536. The broker uses at least 16."};
inline constexpr ConfigKey kProducerIdExpirationMs{
    .name = "producer.id.expiration.ms",
    .type = ConfigType::int64,
    .fallback = "86400000",
    .min = 1,
    .dynamic = true,
    .doc = "Time in milliseconds for which a partition keeps the state of an idempotent producer that sends nothing."};
inline constexpr ConfigKey kProducersMax{
    .name = "millrace.producer.ids.per.partition.max",
    .type = ConfigType::int32,
    .fallback = "10000",
    .min = 1,
    .doc =
        "Maximum number of idempotent producers whose state a partition keeps. Above it, the partition drops the state "
        "of the producer that has been inactive longest."};
inline constexpr ConfigKey kDiskReserveBytes{
    .name = "millrace.disk.reserve.bytes",
    .type = ConfigType::int64,
    .fallback = "16777216",
    .min = 0,
    .doc =
        "Disk space, in bytes, that the broker reserves for the metadata log, so that a full disk does not stop the "
        "broker. The broker reserves at most one sixteenth of the disk. 0 disables the reserve."};
inline constexpr ConfigKey kDiskTimeoutMs{
    .name = "millrace.disk.timeout.ms",
    .type = ConfigType::int32,
    .fallback = "20000",
    .min = 1000,
    .max = INT32_MAX,
    .doc =
        "Time in milliseconds after which a disk counts as hung if it has not flushed a single small write. The broker "
        "then hands over the partitions that other replicas can lead."};

inline constexpr ConfigKey kJournalBytes{
    .name = "millrace.journal.bytes",
    .type = ConfigType::int64,
    .fallback = "33554432",
    .min = 0,
    .max = 256 << 20,
    .doc =
        "Maximum size, in bytes, of the journal with which one flush makes the new records of all partitions with "
        "flush.messages=1 durable. The journal takes at most 1/64 of the disk, and is read into memory after a crash. "
        "0 disables it."};

inline constexpr std::array kStorageConfig{kOpenFilesMax,     kProducerIdExpirationMs, kProducersMax,
                                           kDiskReserveBytes, kDiskTimeoutMs,          kJournalBytes};

}  // namespace millrace::storage
