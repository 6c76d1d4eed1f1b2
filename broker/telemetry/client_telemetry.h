#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/io/random.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/error_code.h"
#include "broker/telemetry/series.h"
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

// The latest push of one client instance. The texts are values of labels.
struct ClientReport {
  Uuid instance;
  std::string user;
  std::string client_id;
  std::map<Series, double> values;
};

// The broker's side of KIP-714: tells clients which metrics to push, and keeps their latest values in memory. Clients
// push cumulative sums, so a lost push or a move to another broker loses nothing. It remembers only the clients of
// which a subscription asks metrics, and has no timer: calls remove the expired ones. Thread-safe; the arguments of the
// constructor outlive it.
class ClientTelemetry {
 public:
  static constexpr size_t kInstancesMax = 16'384;  // further clients get answers, but their points are dropped
  static constexpr size_t kSeriesOfInstanceMax = 1000;
  // An instance expires after three intervals without a request, but not before this time.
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

  std::vector<std::shared_ptr<const ClientReport>> reports();
  const TelemetryMetrics& metrics() const { return metrics_; }

 private:
  // The user is part of the key, so that nobody can replace the metrics of another user's client.
  using Key = std::pair<Uuid, std::string>;
  struct Instance {
    int32_t demand_id = 0;
    TimePoint may_ask_at = TimePoint::min();
    TimePoint may_push_at = TimePoint::min();
    TimePoint expires_at{};
    bool has_ended = false;
    std::shared_ptr<const ClientReport> report{};
  };
  using Instances = std::map<Key, Instance>;

  Demand demand_of(const Sender& sender);
  protocol::ErrorCode admit(const Sender& sender, const Push& push, const Demand& demand);
  protocol::ErrorCode read(const Sender& sender, const Push& push, const Demand& demand);
  void keep(ClientReport report);
  // Returns the sender's instance, which starts anew if its demand has changed; null if it is not remembered.
  Instance* touch(const Sender& sender, const Demand& demand) REQUIRES(mutex_);
  Instances::iterator forget(Instances::iterator instance) REQUIRES(mutex_);
  void expire() REQUIRES(mutex_);
  size_t limit(const ConfigKey& key) const;

  const Clock& clock_;
  io::Random& random_;
  const metadata::ImageStore& images_;
  const metadata::BrokerConfigView& broker_;
  TelemetryMetrics metrics_;

  Mutex mutex_;
  std::shared_ptr<const Subscriptions> subscriptions_ GUARDED_BY(mutex_);
  Instances instances_ GUARDED_BY(mutex_);
  size_t series_ GUARDED_BY(mutex_) = 0;  // in the reports of all instances
  TimePoint next_expiry_ GUARDED_BY(mutex_) = TimePoint::min();
};

}  // namespace millrace::telemetry
