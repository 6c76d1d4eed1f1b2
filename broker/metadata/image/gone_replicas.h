#pragma once

#include <map>
#include <set>
#include <utility>

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"

namespace millrace::metadata {

// The replicas that records of the metadata log removed from a broker while it replayed the log: those of deleted
// topics and of partitions that moved away. Only their files may be deleted. A partition's absence from an image does
// not prove that its log is obsolete, because the image may be older or belong to another cluster.
struct GoneReplicas {
  std::set<Uuid> topics;
  std::map<std::pair<Uuid, PartitionIndex>, Offset> moved;  // with the offset of the record that removed each
  // `last_epoch` is the broker's epoch when it last had the log; -1: unknown. If the replica was removed before that
  // epoch, a later metadata log than this one had placed it on the broker again.
  bool has(const Uuid& topic, PartitionIndex partition, int64_t last_epoch) const {
    if (topics.contains(topic)) return true;
    const auto found = moved.find({topic, partition});
    return found != moved.end() && last_epoch >= 0 && found->second.value() > last_epoch;
  }
};

}  // namespace millrace::metadata
