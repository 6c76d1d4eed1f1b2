#pragma once

#include <array>
#include <map>
#include <optional>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::server {

// The brokers whose connection to this one has just broken, for Metadata responses. The clients of a crashed broker ask
// for metadata a few milliseconds before its partitions have new leaders, and librdkafka asks again only after a
// second. Thread-safe.
class Failovers {
 public:
  static constexpr std::chrono::milliseconds kWaitMax{250}, kListedFor{1'000};
  static constexpr std::chrono::seconds kRepeatAfter{10};  // limits the delays that an unstable network causes
  // A client can notice a crash before this broker does. A connection that asks often would soon learn the rest anyway.
  static constexpr std::chrono::milliseconds kGrace{10}, kGraceAfterSilence{250};
  // Covers the timeouts of clients that are set up for short pauses. Admin calls to all brokers fail meanwhile.
  static constexpr std::chrono::seconds kListedForLibrdkafka{10};

  // `software` is the name from the client's ApiVersions request.
  static bool is_librdkafka(std::string_view software);

  void note_broken(const metadata::ClusterImage& image, BrokerId broker, TimePoint now) EXCLUDES(mutex_);

  // If the controller is probably about to fence a broker: until when a response should wait for that.
  std::optional<TimePoint> pending_until(const metadata::ClusterImage& image, TimePoint now) const EXCLUDES(mutex_);
  // Whether responses should still list a fenced broker. If the same response moves a partition and omits its former
  // leader, librdkafka forgets the new leader, too.
  bool is_recent(const metadata::BrokerImage& broker, TimePoint now) const EXCLUDES(mutex_);
  // Notes a request of the connection, and returns whether it should wait for kGrace.
  bool grants_grace(uint64_t connection, TimePoint now) const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;                                                             // a leaf lock
  std::map<std::pair<BrokerId, int64_t>, TimePoint> broken_at_ GUARDED_BY(mutex_);  // by ID and broker epoch
  // The earliest time of the next grace, by connection. Connections that share an entry get it less often.
  mutable std::array<TimePoint, 1024> next_grace_ GUARDED_BY(mutex_){};
};

}  // namespace millrace::server
