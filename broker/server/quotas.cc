#include "broker/server/quotas.h"

#include <algorithm>
#include <tuple>

namespace millrace::server {
namespace {

// Keep the arithmetic of buckets finite.
constexpr double kRateMin = 1e-12, kRateMax = 1e18;
constexpr double kCarriedSecondsMax = 30;

QuotaOwner owner_of(QuotaKind kind, const QuotaLimit& limit, std::string_view user, std::string_view client) {
  return {kind, std::string(limit.by_user ? user : ""), std::string(limit.by_client ? client : "")};
}

}  // namespace

Quotas::Quotas(const Clock& clock, const ServerConfig& config)
    : clock_(clock), window_(config.quota_window), mutation_window_(config.mutation_window) {
  for (auto& metrics : throttles_) metrics = std::make_shared<ThrottleMetrics>();
}

BucketLimits Quotas::limits_of(QuotaKind kind, double value) const {
  const double rate = std::clamp(kind == QuotaKind::request_time ? value / 100 : value, kRateMin, kRateMax);
  BucketLimits limits{.rate = rate, .burst = rate * window_.burst_seconds()};
  if (kind == QuotaKind::mutations) limits.burst = rate * mutation_window_.samples * mutation_window_.sample_seconds;
  if (kind == QuotaKind::request_time || kind == QuotaKind::connections) {
    limits.throttle_max = std::min<Throttle>(limits.throttle_max, std::chrono::seconds(window_.sample_seconds));
  }
  // A stalled disk or process is not the client's fault, and must not slow it down for long.
  if (kind == QuotaKind::request_time) limits.debt_max = limits.burst;
  // Clients that connect anew for each request never pause. Others of their bucket must not pay for that for hours.
  if (kind == QuotaKind::produced_bytes || kind == QuotaKind::fetched_bytes)
    limits.carried_debt_max = rate * kCarriedSecondsMax;
  return limits;
}

void Quotas::set(QuotaRules rules) {
  MutexLock lock(mutex_);
  rules_ = std::move(rules);
  overflow_.clear();
  if (!rules_) buckets_.clear();
  for (auto next = buckets_.begin(); next != buckets_.end();) {
    const auto& [owner, entry] = *next;
    const std::optional<QuotaLimit> limit = rules_(owner.kind, entry.user, entry.client);
    if (limit && owner_of(owner.kind, *limit, entry.user, entry.client) == owner) {
      entry.bucket->set_limits(limits_of(owner.kind, limit->value));
      ++next;
    } else {
      next = buckets_.erase(next);
    }
  }
  has_rules_.store(rules_ != nullptr, std::memory_order_relaxed);
  generation_.fetch_add(1, std::memory_order_release);
}

std::shared_ptr<const ClientBuckets> Quotas::of_client(std::string_view user, std::string_view client_id) {
  if (!has_rules_.load(std::memory_order_relaxed)) return nullptr;
  MutexLock lock(mutex_);
  ClientBuckets found{.produced_bytes = find(QuotaKind::produced_bytes, user, client_id),
                      .fetched_bytes = find(QuotaKind::fetched_bytes, user, client_id),
                      .request_time = find(QuotaKind::request_time, user, client_id),
                      .mutations = find(QuotaKind::mutations, user, client_id)};
  if (!found.produced_bytes && !found.fetched_bytes && !found.request_time && !found.mutations) return nullptr;
  return std::make_shared<const ClientBuckets>(std::move(found));
}

std::shared_ptr<QuotaBucket> Quotas::of_address(std::string_view address) {
  if (!has_rules_.load(std::memory_order_relaxed)) return nullptr;
  MutexLock lock(mutex_);
  return find(QuotaKind::connections, {}, address);
}

std::shared_ptr<QuotaBucket> Quotas::find(QuotaKind kind, std::string_view user, std::string_view client) {
  user = user.substr(0, kNameBytesMax);
  client = client.substr(0, kNameBytesMax);
  const std::optional<QuotaLimit> limit = rules_ ? rules_(kind, user, client) : std::nullopt;
  if (!limit) return nullptr;
  QuotaOwner owner = owner_of(kind, *limit, user, client);
  if (const auto known = buckets_.find(owner); known != buckets_.end()) return known->second.bucket;
  sweep();
  std::shared_ptr<QuotaBucket>& bucket =
      buckets_.size() >= kBucketsMax
          ? overflow_[{kind, limit->value}]
          : buckets_.emplace(std::move(owner), Entry{nullptr, std::string(user), std::string(client)})
                .first->second.bucket;
  if (!bucket) {
    bucket =
        std::make_shared<QuotaBucket>(clock_, limits_of(kind, limit->value), throttles_[static_cast<size_t>(kind)]);
  }
  return bucket;
}

// A full bucket without a connection equals a new one, except for its metrics. So removing it forgives nothing.
void Quotas::sweep() {
  const TimePoint now = clock_.now();
  if (now < sweep_at_) return;
  sweep_at_ = now + kSweepPause;
  const bool is_crowded = buckets_.size() >= kBucketsMax / 2;
  std::erase_if(buckets_, [&](const auto& entry) {
    if (entry.second.bucket.use_count() > 1) return false;
    const QuotaBucket::State state = entry.second.bucket->state();
    return state.is_full && (is_crowded || now - state.used_at >= kIdleMax);
  });
}

std::vector<QuotaUsage> Quotas::usage(size_t count_max) {
  std::vector<QuotaUsage> all;
  const TimePoint now = clock_.now();
  {
    MutexLock lock(mutex_);
    sweep();
    for (const auto& [owner, entry] : buckets_) {
      const QuotaBucket::State state = entry.bucket->state();
      if (state.used > 0 && now - state.used_at < kIdleMax) all.push_back({owner, state});
    }
  }
  const auto rank = [](const QuotaUsage& one) {
    return std::tuple(one.state.throttled, one.state.used / one.state.rate);
  };
  std::sort(all.begin(), all.end(), [&](const QuotaUsage& a, const QuotaUsage& b) { return rank(a) > rank(b); });
  all.resize(std::min(all.size(), count_max));
  return all;
}

}  // namespace millrace::server
