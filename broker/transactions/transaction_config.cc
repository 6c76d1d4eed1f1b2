#include "broker/transactions/transaction_config.h"

#include "broker/base/ensure.h"

namespace millrace::transactions {
namespace {

const ConfigKey& key(std::string_view name) {
  const ConfigKey* found = find_config_key(kTransactionConfig, name);
  ENSURE(found != nullptr);
  return *found;
}

}  // namespace

TransactionConfig TransactionConfig::from(const ConfigValues& values) {
  TransactionConfig config;
  config.timeout_max_ms = static_cast<int32_t>(config_int(values, key("transaction.max.timeout.ms")));
  config.id_expiration_ms = config_int(values, key("transactional.id.expiration.ms"));
  config.abort_check_interval =
      std::chrono::milliseconds(config_int(values, key("transaction.abort.timed.out.transaction.cleanup.interval.ms")));
  config.expiry_check_interval =
      std::chrono::milliseconds(config_int(values, key("transaction.remove.expired.transaction.cleanup.interval.ms")));
  config.verifies_partitions = config_bool(values, kVerifiesPartitions);
  return config;
}

}  // namespace millrace::transactions
