#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>

#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"

namespace millrace::replication {

// Record bytes sent to and received from each broker. Brokers beyond kPeersMax share one entry. Thread-safe. A
// reference from of() is valid as long as this object, and counting in it takes no lock.
class PeerTraffic {
 public:
  static constexpr size_t kPeersMax = 100;
  struct Peer {
    Counter sent_bytes;
    Counter moved_bytes;  // the part of sent_bytes for feeds with Feed::is_moving
    Counter received_bytes;
  };

  Peer& of(BrokerId broker) {
    MutexLock lock(mutex_);
    const auto found = peers_.find(broker);
    if (found != peers_.end()) return *found->second;
    if (peers_.size() >= kPeersMax) return others_;
    return *peers_.emplace(broker, std::make_unique<Peer>()).first->second;
  }
  template <class Show>
  void each(Show show) const {  // show(std::optional<BrokerId>, const Peer&); no id: all other brokers
    MutexLock lock(mutex_);
    for (const auto& [broker, peer] : peers_) show(std::optional(broker), *peer);
    if (peers_.size() >= kPeersMax) show(std::optional<BrokerId>(), others_);
  }

 private:
  mutable Mutex mutex_;  // a leaf lock: no other lock is taken under it
  std::map<BrokerId, std::unique_ptr<Peer>> peers_ GUARDED_BY(mutex_);
  Peer others_;
};

// Counters of the replication between brokers. app/ names and exports them.
struct ReplicationMetrics {
  Counter sent_bytes;           // record bytes to followers
  Counter sent_catch_up_bytes;  // the part of them to followers that were behind
  Counter sent_messages;        // messages with records
  Counter received_bytes;       // record bytes from leaders
  PeerTraffic peers;            // bytes by broker
  Counter tail_hits;            // reads for followers served from memory
  Counter tail_misses;          // reads for followers that needed the log
  Counter truncations;          // truncations that leaders demanded and this broker did
  Counter refused_truncations;  // truncations refused because they would drop committed records
  Counter damaged_messages;     // messages whose records were damaged in transit
  Counter refetches;            // times that damaged records were dropped here, to be fetched again
  Counter broken_links;         // at either end
  Counter isr_shrinks;
  Counter isr_expands;
  Gauge threads;              // that this broker needs for its load
  Gauge refusing_partitions;  // partitions led here that refuse writes while the broker is isolated
  Counter refused_writes;     // writes refused by these partitions
};

}  // namespace millrace::replication
