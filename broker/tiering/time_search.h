#pragma once

#include <optional>

#include "broker/storage/log/log.h"
#include "broker/tiering/manifests.h"

namespace millrace::tiering {

// Seeks the first record at or after `from` that has a timestamp of at least `time`.
struct TimeSearch {
  RemoteLog log;
  Offset from;
  Offset below;                   // the local start; the search ignores a record from there on
  std::optional<Timestamp> time;  // nothing: the largest timestamp of those records
};
using TimeSearchResult = Result<std::optional<storage::TimestampOffset>>;

Task<TimeSearchResult> search_time(Bucket& bucket, Manifests& manifests, TimeSearch search);

}  // namespace millrace::tiering
