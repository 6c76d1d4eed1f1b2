#pragma once

#include <algorithm>

#include "broker/server/quota_bucket.h"
#include "broker/server/request_context.h"

namespace millrace::server {

inline QuotaBucket* fetch_quota(const RequestContext& context) {
  return context.quota ? context.quota->fetched_bytes.get() : nullptr;
}

// Cuts a fetch to the client's savings, or to one second of its quota. This keeps the pause after the reply short.
inline int64_t within_quota(const RequestContext& context, int32_t bytes) {
  QuotaBucket* const quota = fetch_quota(context);
  if (quota == nullptr) return bytes;
  const QuotaBucket::State state = quota->state();
  return static_cast<int64_t>(std::min<double>(bytes, std::max(state.tokens, state.rate)));
}

}  // namespace millrace::server
