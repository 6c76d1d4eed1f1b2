#pragma once

#include <array>
#include <chrono>
#include <cstdint>

#include "broker/base/config_table.h"

namespace millrace::transactions {

inline constexpr ConfigKey kVerifiesPartitions{
    .name = "transaction.partition.verification.enable",
    .type = ConfigType::boolean,
    .fallback = "true",
    .dynamic = true,
    .doc =
        "Whether the leader of a partition asks the transaction's coordinator before it accepts the first "
        "write of a transaction. This prevents transactions that never end. Only older clients are "
        "affected; writes of newer clients are always checked."};

inline constexpr std::array kTransactionConfig{
    ConfigKey{.name = "transaction.max.timeout.ms",
              .type = ConfigType::int32,
              .fallback = "900000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Maximum transaction timeout, in milliseconds, that a producer can request."},
    ConfigKey{.name = "transactional.id.expiration.ms",
              .type = ConfigType::int32,
              .fallback = "604800000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in milliseconds after which the coordinator forgets a transactional id that has no open "
                     "transaction and no new requests. A producer that is still running then fails."},
    ConfigKey{.name = "transaction.abort.timed.out.transaction.cleanup.interval.ms",
              .type = ConfigType::int32,
              .fallback = "10000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in milliseconds between two checks for transactions that have exceeded their timeout. The "
                     "coordinator aborts them."},
    ConfigKey{.name = "transaction.remove.expired.transaction.cleanup.interval.ms",
              .type = ConfigType::int32,
              .fallback = "3600000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in milliseconds between two checks for expired transactional ids."},
    kVerifiesPartitions,
};

// The values of these keys as typed fields.
struct TransactionConfig {
  int32_t timeout_max_ms = 900'000;
  int64_t id_expiration_ms = 604'800'000;
  std::chrono::milliseconds abort_check_interval{10'000};
  std::chrono::milliseconds expiry_check_interval{3'600'000};
  bool verifies_partitions = true;

  // `values` must be normalized against kTransactionConfig. Missing ones take their defaults.
  static TransactionConfig from(const ConfigValues& values);
};

}  // namespace millrace::transactions
