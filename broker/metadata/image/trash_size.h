#pragma once

#include "broker/base/numbers.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/image/tiers.h"

namespace millrace::metadata {

// A hidden entry of the configuration of a topic in the trash. It has the size of the records that were not uploaded,
// as the leaders had last reported it. It is absent if some of them had not.
inline constexpr std::string_view kDeletedBytes = "millrace.controller.deleted.bytes";
// Another such entry has the ID of the cluster from which a mirror was copying the topic when it was deleted.
inline constexpr std::string_view kDeletedCopyOf = "millrace.controller.deleted.copy.of";

// Estimates the size of a deleted topic's records in bytes. Returns -1 if it is unknown.
inline int64_t estimated_bytes(const ClusterImage& image, const TrashedTopic& topic) {
  const auto noted = topic.config.find(kDeletedBytes);
  if (noted == topic.config.end()) return -1;
  int64_t bytes = leading_number<int64_t>(noted->second).value_or(0);
  const Uuid tier = tier_id_of(topic.config);
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const RemoteLogPointer log = find_remote_log(image, {tier, PartitionIndex{static_cast<int32_t>(i)}});
    if (log != nullptr) bytes += static_cast<int64_t>(log->all.bytes);
  }
  return bytes;
}

}  // namespace millrace::metadata
