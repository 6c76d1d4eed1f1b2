#include "broker/telemetry/client_telemetry.h"

#include <algorithm>

#include "broker/metadata/config/client_metrics_config.h"
#include "broker/protocol/compression.h"

namespace millrace::telemetry {
namespace {

using protocol::ErrorCode;

// The timer of a client may be slightly fast.
Duration shortest_pause(const Demand& demand) { return std::chrono::milliseconds(demand.interval_ms) * 9 / 10; }

Duration lifetime(const Demand& demand) {
  return std::max<Duration>(ClientTelemetry::kLifetimeMin, 3 * std::chrono::milliseconds(demand.interval_ms));
}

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
  if (error == ErrorCode::none && push.is_last) mark_ended(sender, demand);
  (error == ErrorCode::none ? metrics_.accepted_pushes : metrics_.refused_pushes).add();
  return error;
}

std::vector<ReportPointer> ClientTelemetry::reports() {
  const MutexLock lock(mutex_);
  expire();
  return reports_.all(limit(metadata::kClientSeriesMax));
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
  instance.may_ask_at = now;  // The next two errors make a client ask for its subscription at once.
  if (push.demand_id != demand.id) return ErrorCode::unknown_subscription_id;
  if (push.codec < 0 || push.codec > static_cast<int8_t>(protocol::Codec::zstd))
    return ErrorCode::unsupported_compression_type;
  instance.may_ask_at = instance.may_push_at;
  if (push.metrics.size() > limit(metadata::kTelemetryMaxBytes)) return ErrorCode::telemetry_too_large;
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
  // The last values of a client stay long enough for a scrape.
  ClientReport report{.instance = sender.instance,
                      .user = label_value(sender.user),
                      .client_id = label_value(sender.client_id),
                      .demand_id = demand.id,
                      .expires_at = clock_.now() + (push.is_last ? Duration(kLifetimeMin) : lifetime(demand))};
  for (const Point& point : decoded->points) {
    if (!demand.covers(point.metric)) {
      metrics_.unsubscribed_points.add();
    } else if (std::optional<Series> series = series_of(point);
               !series || !report.values.emplace(std::move(*series), point.value).second) {
      metrics_.unsupported_points.add();
    }
  }
  reports_.put(std::move(report), limit(metadata::kClientSeriesMax));
  return ErrorCode::none;
}

void ClientTelemetry::mark_ended(const Sender& sender, const Demand& demand) {
  const MutexLock lock(mutex_);
  if (Instance* const instance = touch(sender, demand)) {
    instance->has_ended = true;
    instance->expires_at = clock_.now() + kLifetimeMin;
  }
}

ClientTelemetry::Instance* ClientTelemetry::touch(const Sender& sender, const Demand& demand) {
  expire();
  const ClientKey key{sender.instance, label_value(sender.user)};
  reports_.remove_outdated(key, demand.id);
  if (const auto found = instances_.find(key); found != instances_.end() && found->second.demand_id != demand.id)
    instances_.erase(found);
  if (demand.prefixes.empty() || (instances_.size() >= kInstancesMax && !instances_.contains(key))) return nullptr;
  Instance& instance = instances_[key];
  instance.demand_id = demand.id;
  if (!instance.has_ended) instance.expires_at = clock_.now() + lifetime(demand);
  return &instance;
}

void ClientTelemetry::expire() {
  const TimePoint now = clock_.now();
  if (now < next_expiry_) return;
  next_expiry_ = now + std::chrono::seconds(1);
  // Everything expires with the last subscription.
  const TimePoint cutoff = images_.load()->metric_subscriptions ? now : TimePoint::max();
  std::erase_if(instances_, [cutoff](const auto& each) { return each.second.expires_at <= cutoff; });
  reports_.remove_expired(cutoff);
}

size_t ClientTelemetry::limit(const ConfigKey& key) const {
  return static_cast<size_t>(metadata::effective_broker_int(*images_.load(), key, broker_));
}

}  // namespace millrace::telemetry
