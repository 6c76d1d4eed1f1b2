#pragma once

#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/error_code.h"
#include "broker/server/request_context.h"
#include "broker/server/services.h"
#include "broker/transactions/transaction_coordinator.h"

namespace millrace::server::handlers {

// Shared by the handlers of transactions.

inline bool serves_transactions(const Services& services) {
  return services.transactions != nullptr && metadata::has_transactions(*services.images->load());
}

// Older versions of requests do not know producer_fenced. `since` is the first version that does.
inline int16_t wire_producer_error(protocol::ErrorCode error, int16_t version, int16_t since = 2) {
  if (error == protocol::ErrorCode::producer_fenced && version < since) {
    error = protocol::ErrorCode::invalid_producer_epoch;
  }
  return protocol::wire(error);
}

}  // namespace millrace::server::handlers
