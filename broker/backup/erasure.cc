#include "broker/backup/erasure.h"

#include <algorithm>

namespace millrace::backup {
namespace {

constexpr int64_t kPeriodsPerLag = 8;

// Compaction can also enlarge a batch, so any difference in size counts. Fails if records were committed meanwhile.
Result<bool> differs_from_log(const PartitionPlan& plan) {
  const PartitionBackup& backup = plan.next;
  TRY_ASSIGN(const storage::Backlog all, plan.partition->backlog(backup.start));
  TRY_ASSIGN(const storage::Backlog later, plan.partition->backlog(backup.packed.end));
  TRY_ASSIGN(const storage::Backlog again, plan.partition->backlog(backup.start));
  if (again.bytes != all.bytes) return Errc::would_block;
  return all.bytes - later.bytes != backup.archived_bytes + backup.packed_bytes;
}

}  // namespace

int64_t anchor_distance_ms(const Context& context) {
  using metadata::topic_config::kMaxCompactionLagMs;
  const metadata::ImagePointer image = context.images->load();
  int64_t lag_ms = metadata::topic_config_int(effective_topic_config(*image, {}, context.config), kMaxCompactionLagMs);
  for (const auto& each : image->topics()) {
    if (each.second->config.contains(kMaxCompactionLagMs))
      lag_ms = std::min(lag_ms, metadata::topic_config_int(each.second->config, kMaxCompactionLagMs));
  }
  const int64_t retention_ms = context.setting(metadata::kBackupRetentionMs);
  return std::clamp(lag_ms / kPeriodsPerLag, retention_ms / kAnchorsPerRetentionMax,
                    retention_ms / kAnchorsPerRetentionMin);
}

int64_t Erasure::period_ms(const Uuid& topic) const {
  const metadata::ImagePointer image = context_.images->load();
  const metadata::TopicImage* const known = image->find_topic(topic);
  if (known == nullptr) return context_.setting(metadata::kBackupRetentionMs);
  const int64_t lag_ms = metadata::topic_config_int(effective_topic_config(*image, known->config, context_.config),
                                                    metadata::topic_config::kMaxCompactionLagMs);
  return std::min(lag_ms / kPeriodsPerLag + 1, context_.setting(metadata::kBackupRetentionMs));
}

Task<PartitionPlan*> Erasure::find_stale(std::vector<PartitionPlan>& plans, Timestamp time) {
  std::map<PartitionId, Timestamp> before = std::exchange(checked_at_, {});
  std::map<Uuid, int64_t> periods;
  std::multimap<Timestamp, PartitionPlan*> due;
  for (PartitionPlan& plan : plans) {
    // Packs need no check, because they are soon written again from the log.
    if (!plan.is_compacted || plan.next.archived_objects == 0) continue;
    const Timestamp checked = checked_at_[plan.id] = before.try_emplace(plan.id, time).first->second;
    if (!periods.contains(plan.id.tier)) periods[plan.id.tier] = period_ms(plan.id.tier);
    const int64_t period = periods[plan.id.tier];
    const auto shift = static_cast<int64_t>(std::hash<Uuid>{}(plan.id.tier) % static_cast<uint64_t>(period));
    if ((time + shift) / period != (checked + shift) / period) due.emplace(checked, &plan);
  }
  for (const auto& each : due) {
    PartitionPlan& plan = *each.second;
    if (plan.next.packed.end < plan.high_watermark) continue;
    const Result<bool> is_stale = co_await context_.when_cached([&] { return differs_from_log(plan); });
    if (is_stale && *is_stale) co_return &plan;
    if (is_stale) checked_at_[plan.id] = time;
  }
  co_return nullptr;
}

}  // namespace millrace::backup
