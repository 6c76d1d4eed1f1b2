#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/groups/share_state.h"

namespace millrace::coordinator {

// Returns the number of offsets between `from` and the high watermark that are still in the log.
inline int64_t offsets_from(Offset from, Offset log_start, Offset high_watermark) {
  return std::max<int64_t>(high_watermark.value() - std::max(from, log_start).value(), 0);
}

// The number of offsets that a share group has not finished. It is an upper bound if retention has deleted some of the
// unfinished records since the head was written.
inline int64_t share_lag(const ShareHead& head, Offset log_start, Offset high_watermark) {
  const int64_t unread = offsets_from(head.end, log_start, high_watermark);
  const int64_t read = offsets_from(head.start, log_start, high_watermark) - unread;
  return unread + std::max<int64_t>(std::min(head.unfinished, read), 0);
}

}  // namespace millrace::coordinator
