#include <cmath>
#include <set>

#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/image/quota_entities.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {
namespace {

constexpr double kWholeNumberTolerance = 1e-6;  // Kafka's

Error bad_quota(std::string why) { return {Errc::invalid_argument, std::move(why)}; }

Result<QuotaEntity> entity_of(const AlterClientQuotas::Item& item) {
  if (item.entity.empty()) return bad_quota("the entity names no user, client-id or ip");
  QuotaEntity entity;
  for (const auto& [type_name, name] : item.entity) {
    const QuotaEntityType* const type = find_quota_entity_type(type_name);
    if (type == nullptr) return bad_quota("an entity type must be user, client-id or ip");
    if (name && (name->empty() || name->size() > kQuotaNameBytesMax)) {
      return bad_quota("the " + type_name + " must have 1 to " + std::to_string(kQuotaNameBytesMax) + " bytes");
    }
    entity.*type->part = name.value_or("");
  }
  if (entity.ip && item.entity.size() > 1) return bad_quota("an ip cannot be combined with a user or client-id");
  if (entity.ip && !entity.ip->empty()) {
    std::optional<std::string> ip = canonical_ip(*entity.ip);
    if (!ip) return bad_quota("'" + *entity.ip + "' is not an IP address");
    entity.ip = std::move(ip);
  }
  return entity;
}

Status check_limit(QuotaKey key, double limit) {
  const std::string name(quota_key_name(key));
  if (!std::isfinite(limit) || limit <= 0) return bad_quota(name + " must be a number above 0");
  if (key == QuotaKey::request_percentage || key == QuotaKey::controller_mutation_rate) return ok();
  const int64_t max = key == QuotaKey::connection_creation_rate ? INT32_MAX : INT64_MAX;
  if (limit < 1 || limit > static_cast<double>(max) || std::fmod(limit, 1) > kWholeNumberTolerance) {
    return bad_quota(name + " must be a whole number from 1 to " + std::to_string(max));
  }
  return ok();
}

// Returns the entity's limits after the changes. If one change is invalid, none is applied.
Result<QuotaLimits> changed_limits(const QuotaEntity& entity, QuotaLimits limits, const AlterClientQuotas::Item& item) {
  std::set<std::string_view> seen;
  for (const auto& [name, limit] : item.changes) {
    if (!seen.insert(name).second) return bad_quota(name + " is changed more than once");
    const std::optional<QuotaKey> key = quota_key_named(name);
    if (!limit) {
      if (key) limits.erase(*key);
      continue;
    }
    if (!key || (*key == QuotaKey::connection_creation_rate) != entity.ip.has_value()) {
      return bad_quota(name + " is not a quota of " + (entity.ip ? "IP addresses" : "users and client ids"));
    }
    TRY(check_limit(*key, *limit));
    limits[*key] = *limit;
  }
  return limits;
}

}  // namespace

Decision<AlterClientQuotasReply> decide(const ClusterImage& image, const AlterClientQuotas& command) {
  Decision<AlterClientQuotasReply> decision;
  std::map<QuotaEntity, int> mentions;
  for (const AlterClientQuotas::Item& item : command.entities) {
    if (const Result<QuotaEntity> entity = entity_of(item)) ++mentions[*entity];
  }
  size_t entities = image.quotas ? image.quotas->entities.size() : 0;
  std::set<QuotaEntity> changed;
  const auto alter = [&](const AlterClientQuotas::Item& item) -> Status {
    TRY(require_level(image, kQuotasLevel, "client quotas"));
    TRY_ASSIGN(const QuotaEntity entity, entity_of(item));
    if (mentions[entity] > 1) return bad_quota("the entity appears more than once in the request");
    const QuotaLimits* const found = image.quotas ? image.quotas->entities.find(entity) : nullptr;
    const QuotaLimits before = found == nullptr ? QuotaLimits() : *found;
    TRY_ASSIGN(const QuotaLimits after, changed_limits(entity, before, item));
    if (after == before) return ok();
    if (before.empty() && entities >= kQuotaEntitiesMax) {
      return Error{Errc::policy_violation,
                   "at most " + std::to_string(kQuotaEntitiesMax) + " entities can have quotas"};
    }
    if (before.empty()) ++entities;
    if (after.empty()) --entities;
    if (!command.validate_only) add(decision.records, ClientQuotaRecord{entity, after});
    if (!command.validate_only && !after.empty()) changed.insert(entity);
    return ok();
  };
  for (const AlterClientQuotas::Item& item : command.entities) decision.reply.entities.push_back(alter(item));
  release_mirrored_quotas(decision.records, image, changed);
  if (!decision.records.empty()) add_level_in_use(decision.records, image, kQuotasLevel);
  return decision;
}

}  // namespace millrace::metadata
