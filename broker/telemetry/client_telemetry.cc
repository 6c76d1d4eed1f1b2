#include "broker/telemetry/client_telemetry.h"

#include <algorithm>

#include "broker/metadata/config/client_metrics_config.h"
#include "broker/protocol/compression.h"

namespace millrace::telemetry {
namespace {

using protocol::ErrorCode;

// The timer of a client may be slightly fast.
Duration shortest_pause(const Demand& demand) { return std::chrono::milliseconds(demand.interval_ms) * 9 / 10; }

// Kafka reserves the ids 0 and 1.
bool is_reserved(Uuid id) {
  id.bytes.back() &= ~std::byte{1};
  return id.is_zero();
}

}  // namespace

ClientTelemetry::ClientTelemetry(const Clock& clock, io::Random& random, const metadata::ImageStore& images,
                                 const metadata::BrokerConfigView& broker)
    : clock_(clock), random_(random), images_(images), broker_(broker) {}

ClientTelemetry::Instructions ClientTelemetry::instruct(Sender sender) {
  if (sender.instance.is_zero()) sender.instance = random_.uuid();
  Instructions instructions{.instance = sender.instance,
                            .demand = demand_of(sender),
                            .bytes_max = static_cast<int32_t>(limit(metadata::kTelemetryMaxBytes))};
  const MutexLock lock(mutex_);
  if (Instance* const instance = touch(sender, instructions.demand)) {
    const TimePoint now = clock_.now();
    if (now < instance->may_ask_at) return {.error = ErrorCode::throttling_quota_exceeded};
    instance->may_ask_at = now + shortest_pause(instructions.demand);
    instance->may_push_at = now;  // clients choose the time of their first push at random
  }
  return instructions;
}

ErrorCode ClientTelemetry::receive(const Sender& sender, const Push& push) {
  const Demand demand = demand_of(sender);
  ErrorCode error = admit(sender, push, demand);
  if (error == ErrorCode::none && !demand.prefixes.empty()) error = read(sender, push, demand);
  (error == ErrorCode::none ? metrics_.accepted_pushes : metrics_.refused_pushes).add();
  return error;
}

std::vector<std::shared_ptr<const ClientReport>> ClientTelemetry::reports() {
  const MutexLock lock(mutex_);
  expire();
  std::vector<std::shared_ptr<const ClientReport>> all;
  for (const auto& [key, instance] : instances_) {
    if (instance.report && !instance.report->values.empty()) all.push_back(instance.report);
  }
  return all;
}

Demand ClientTelemetry::demand_of(const Sender& sender) {
  std::shared_ptr<const Subscriptions> subscriptions;
  {
    const MutexLock lock(mutex_);
    const Subscriptions::Source source = images_.load()->metric_subscriptions;
    if (!subscriptions_ || subscriptions_->source() != source)
      subscriptions_ = std::make_shared<const Subscriptions>(source);
    subscriptions = subscriptions_;
  }
  return subscriptions->demand_of(sender);
}

// The checks have the same order as in Kafka.
ErrorCode ClientTelemetry::admit(const Sender& sender, const Push& push, const Demand& demand) {
  if (is_reserved(sender.instance)) return ErrorCode::invalid_request;
  const MutexLock lock(mutex_);
  Instance unknown;
  Instance* const known = touch(sender, demand);
  Instance& instance = known != nullptr ? *known : unknown;
  const TimePoint now = clock_.now();
  if (instance.has_ended) return ErrorCode::invalid_request;
  if (now < instance.may_push_at && !push.is_last) return ErrorCode::throttling_quota_exceeded;
  instance.may_push_at = now + shortest_pause(demand);
  instance.may_ask_at = now;  // clients ask at once after the next two errors
  if (push.demand_id != demand.id) return ErrorCode::unknown_subscription_id;
  if (push.codec < 0 || push.codec > static_cast<int8_t>(protocol::Codec::zstd))
    return ErrorCode::unsupported_compression_type;
  instance.may_ask_at = instance.may_push_at;
  if (push.metrics.size() > limit(metadata::kTelemetryMaxBytes)) return ErrorCode::telemetry_too_large;
  if (push.is_last) {
    instance.has_ended = true;
    instance.expires_at = now + kLifetimeMin;  // long enough for a scrape of the last values
  }
  return ErrorCode::none;
}

ErrorCode ClientTelemetry::read(const Sender& sender, const Push& push, const Demand& demand) {
  const size_t bytes_max = limit(metadata::kTelemetryMaxBytes);
  const Result<Bytes> plain =
      push.metrics.empty() ? Bytes()
                           : protocol::decompress(static_cast<protocol::Codec>(push.codec), push.metrics, bytes_max);
  if (!plain)
    return plain.error().code == Errc::message_too_large ? ErrorCode::telemetry_too_large : ErrorCode::invalid_record;
  const Result<Points> decoded = decode_otlp(plain->text());
  if (!decoded) return ErrorCode::invalid_record;
  metrics_.points_over_limit.add(decoded->excess);
  metrics_.unsupported_points.add(decoded->unsupported);
  ClientReport report{sender.instance, label_value(sender.user), label_value(sender.client_id), {}};
  for (const Point& point : decoded->points) {
    if (!demand.covers(point.metric)) {
      metrics_.unsubscribed_points.add();
    } else if (report.values.size() == kSeriesOfInstanceMax) {
      metrics_.points_over_limit.add();
    } else if (std::optional<Series> series = series_of(point);
               !series || !report.values.emplace(std::move(*series), point.value).second) {
      metrics_.unsupported_points.add();
    }
  }
  keep(std::move(report));
  return ErrorCode::none;
}

// At the limit, instances keep the room that they have, so that exported series have no gaps.
void ClientTelemetry::keep(ClientReport report) {
  const size_t series_max = limit(metadata::kClientSeriesMax);
  std::shared_ptr<const ClientReport> former;  // freed after the lock
  const MutexLock lock(mutex_);
  const auto found = instances_.find({report.instance, report.user});
  if (found == instances_.end()) return metrics_.points_over_limit.add(report.values.size());
  former = found->second.report;
  if (former) series_ -= former->values.size();
  while (!report.values.empty() && series_ + report.values.size() > series_max) {
    report.values.erase(std::prev(report.values.end()));
    metrics_.points_over_limit.add();
  }
  series_ += report.values.size();
  found->second.report = std::make_shared<const ClientReport>(std::move(report));
}

ClientTelemetry::Instance* ClientTelemetry::touch(const Sender& sender, const Demand& demand) {
  expire();
  const Key key{sender.instance, label_value(sender.user)};
  if (const auto found = instances_.find(key); found != instances_.end() && found->second.demand_id != demand.id)
    forget(found);
  if (demand.prefixes.empty() || (instances_.size() >= kInstancesMax && !instances_.contains(key))) return nullptr;
  Instance& instance = instances_[key];
  instance.demand_id = demand.id;
  if (!instance.has_ended) {
    instance.expires_at =
        clock_.now() + std::max<Duration>(kLifetimeMin, 3 * std::chrono::milliseconds(demand.interval_ms));
  }
  return &instance;
}

ClientTelemetry::Instances::iterator ClientTelemetry::forget(Instances::iterator instance) {
  if (instance->second.report) series_ -= instance->second.report->values.size();
  return instances_.erase(instance);
}

void ClientTelemetry::expire() {
  const TimePoint now = clock_.now();
  if (now < next_expiry_) return;
  next_expiry_ = now + std::chrono::seconds(1);
  const bool is_off = !images_.load()->metric_subscriptions;
  for (auto each = instances_.begin(); each != instances_.end();) {
    each = is_off || each->second.expires_at <= now ? forget(each) : std::next(each);
  }
}

size_t ClientTelemetry::limit(const ConfigKey& key) const {
  return static_cast<size_t>(metadata::effective_broker_int(*images_.load(), key, broker_));
}

}  // namespace millrace::telemetry
