#pragma once

#include <map>
#include <memory>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/io/random.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/error_code.h"
#include "broker/telemetry/report_store.h"
#include "broker/telemetry/subscriptions.h"

namespace millrace::telemetry {

struct TelemetryMetrics {
  Counter accepted_pushes;
  Counter refused_pushes;
  // Points of accepted pushes that are not exported.
  Counter points_over_limit;
  Counter unsubscribed_points;
  Counter unsupported_points;
};

// The broker's side of KIP-714: tells clients which metrics to push, and keeps their latest values in memory. Clients
// push cumulative sums, so a lost push or a move to another broker loses nothing. Clients that match no subscription
// take no memory. There is no timer, because requests and scrapes remove expired state. Thread-safe. The arguments of
// the constructor must outlive the object.
class ClientTelemetry {
 public:
  static constexpr size_t kInstancesMax = 16'384;  // Further clients are served, but not throttled.
  // A client's state expires after three intervals or this time, whichever is longer.
  static constexpr std::chrono::seconds kLifetimeMin{60};

  struct Instructions {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    Uuid instance{};
    Demand demand{};
    int32_t bytes_max = 0;
  };
  struct Push {
    int32_t demand_id = 0;
    bool is_last = false;
    int8_t codec = 0;
    BytesView metrics{};
  };

  ClientTelemetry(const Clock& clock, io::Random& random, const metadata::ImageStore& images,
                  const metadata::BrokerConfigView& broker);

  // GetTelemetrySubscriptions. A sender without an instance id gets a new one.
  Instructions instruct(Sender sender);
  // PushTelemetry.
  protocol::ErrorCode receive(const Sender& sender, const Push& push);

  std::vector<ReportPointer> reports();
  const TelemetryMetrics& metrics() const { return metrics_; }

 private:
  // The state that decides whether a request of a client comes too early.
  struct Instance {
    int32_t demand_id = 0;
    TimePoint may_ask_at = TimePoint::min();
    TimePoint may_push_at = TimePoint::min();
    TimePoint expires_at{};
    bool has_ended = false;
  };

  Demand demand_of(const Sender& sender);
  protocol::ErrorCode admit(const Sender& sender, const Push& push, const Demand& demand);
  protocol::ErrorCode read(const Sender& sender, const Push& push, const Demand& demand);
  void mark_ended(const Sender& sender, const Demand& demand);
  // Returns the sender's instance, or null if it has no subscription or the table is full. If the sender's demand has
  // changed, its earlier state and values are discarded.
  Instance* touch(const Sender& sender, const Demand& demand) REQUIRES(mutex_);
  void expire() REQUIRES(mutex_);
  size_t limit(const ConfigKey& key) const;

  const Clock& clock_;
  io::Random& random_;
  const metadata::ImageStore& images_;
  const metadata::BrokerConfigView& broker_;
  TelemetryMetrics metrics_;
  ReportStore reports_{metrics_.points_over_limit};

  Mutex mutex_;
  std::shared_ptr<const Subscriptions> subscriptions_ GUARDED_BY(mutex_);
  std::map<ClientKey, Instance> instances_ GUARDED_BY(mutex_);
  TimePoint next_expiry_ GUARDED_BY(mutex_) = TimePoint::min();
};

}  // namespace millrace::telemetry
