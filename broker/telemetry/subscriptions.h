#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/uuid.h"
#include "broker/machine/shards/pattern.h"
#include "broker/metadata/image/cluster_image.h"

// Finds the metrics that the subscriptions ask of a client. All objects are immutable.
namespace millrace::telemetry {

// The sender of a request. The views are valid only while the request is handled.
struct Sender {
  Uuid instance{};
  std::string_view user{};
  std::string_view client_id{};
  std::string_view software_name{};
  std::string_view software_version{};
  std::string_view address{};
  uint16_t port = 0;
};

// The configuration `match` of a subscription.
class Selectors {
 public:
  static constexpr size_t kSubjectBytesMax = 1024;  // a longer client id matches no expression

  // Error: invalid_config. As in Kafka, the last of several selectors with the same name counts.
  static Result<Selectors> parse(std::string_view list);
  bool match(const Sender& sender) const;

 private:
  std::map<std::string, machine::Pattern> patterns_;
};

// What all matching subscriptions together ask of one client.
struct Demand {
  int32_t id = 0;  // a hash of the other members and the client instance, and thus the same on all brokers
  int32_t interval_ms = 0;
  std::vector<std::string> prefixes;  // either just "*", or sorted prefixes that do not overlap

  bool covers(std::string_view metric) const;
};

class Subscriptions {
 public:
  using Source = std::shared_ptr<const metadata::MetricSubscriptions>;  // null without subscriptions

  explicit Subscriptions(Source source);
  const Source& source() const { return source_; }
  Demand demand_of(const Sender& sender) const;

 private:
  struct Subscription {
    Selectors selectors;
    int32_t interval_ms = 0;
    std::vector<std::string> prefixes;
  };

  Source source_;
  std::vector<Subscription> all_;
};

}  // namespace millrace::telemetry
