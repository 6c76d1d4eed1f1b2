#pragma once

#include <string>
#include <string_view>

#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// The feature that versions the records of the metadata log and the messages between brokers (KIP-584). A build that
// adds something older builds cannot read raises the upper end of kVersionRange. It uses the addition only once that
// level is finalized, and UpdateFeatures refuses a level that some broker does not support. A new cluster starts at the
// newest level of its first controller. A broker that does not support the cluster's level is refused.
inline constexpr std::string_view kVersionFeature = "millrace.version";
inline constexpr FeatureRange kVersionRange{.min = 1, .max = 11};

// The cluster's finalized level; 0 if it has none.
inline int16_t version_level(const ClusterImage& image) {
  static const std::string kName(kVersionFeature);
  const auto found = image.features.find(kName);
  return found == image.features.end() ? int16_t{0} : found->second;
}

// From this level on, the cluster has transactions. Brokers of lower levels can read neither the records of
// transactions nor each other's requests for them.
inline constexpr int16_t kTransactionsLevel = 2;
inline bool has_transactions(const ClusterImage& image) { return version_level(image) >= kTransactionsLevel; }

// From this level on, the cluster has consumer groups of KIP-848 and configurations of groups.
inline constexpr int16_t kConsumerGroupsLevel = 3;
inline bool has_consumer_groups(const ClusterImage& image) { return version_level(image) >= kConsumerGroupsLevel; }

// From this level on, the cluster has client quotas.
inline constexpr int16_t kQuotasLevel = 3;

// From this level on, the cluster has ACLs, SCRAM credentials and delegation tokens.
inline constexpr int16_t kSecurityLevel = 4;

// From this level on, the keys of offsets that are committed in transactions lack the producer's epoch.
inline constexpr int16_t kRepeatedKeysLevel = 5;

// From this level on, the cluster has tiered storage, backups and a trash.
inline constexpr int16_t kTieringLevel = 6;

// From this level on, the cluster has share groups, streams groups and subscriptions to client metrics.
inline constexpr int16_t kShareGroupsLevel = 7;
inline constexpr int16_t kStreamsGroupsLevel = 7;
inline constexpr int16_t kClientMetricsLevel = 7;

// From this level on, brokers keep flushed records in a journal, which they must read after a power loss.
inline constexpr int16_t kJournalLevel = 8;

// From this level on, a restored cluster can have a folder in the bucket that is not named by its cluster ID.
inline constexpr int16_t kBucketFolderLevel = 9;

// From this level on, the cluster has mirrors.
inline constexpr int16_t kMirrorsLevel = 10;

// From this level on, the logs of a mirror's copy name that copy, and a copy that skips compacted offsets has its keys
// checked.
inline constexpr int16_t kCheckedCopiesLevel = 11;

// The feature levels that this build supports.
inline FeatureRanges own_features() { return {{std::string(kVersionFeature), kVersionRange}}; }

}  // namespace millrace::metadata
