#include <set>

#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {
namespace {

int64_t level_in_use(const ClusterImage& image) {
  return config_int(image.cluster_config, {.name = kLevelInUse, .type = ConfigType::int32, .fallback = "0"});
}

// Returns the reason why brokers of a lower level of millrace.version could not read the cluster's data, or "".
std::string why_no_downgrade(const ClusterImage& image, const UpdateFeatures::Item& item) {
  if (item.level < kTransactionsLevel && image.find_topic(kTransactionsTopic)) {
    return "clients have used transactions, whose records need level " + std::to_string(kTransactionsLevel);
  }
  if (const int64_t used = level_in_use(image); item.level < used) {
    if (used == kCheckedCopiesLevel)
      return "a mirror has copied a topic, whose logs need level " + std::to_string(used);
    if (used == kMirrorsLevel) return "the cluster has had a mirror, whose records need level " + std::to_string(used);
    if (used == kBucketFolderLevel)
      return "the cluster was restored into a folder of its own, which needs level " + std::to_string(used);
    if (used == kShareGroupsLevel) {
      return "clients have set millrace.share.* on a group or subscribed to client metrics, which needs level " +
             std::to_string(used);
    }
    if (used == kTieringLevel)
      return "topics have used tiered storage, whose records need level " + std::to_string(used);
    return "clients have set quotas, configurations of groups, ACLs or credentials, whose records need level " +
           std::to_string(used);
  }
  // The controller does not know which records the coordinators have written.
  if (item.level < kConsumerGroupsLevel && has_consumer_groups(image) && image.find_topic(kOffsetsTopic) &&
      item.kind != UpdateFeatures::Kind::unsafe_downgrade) {
    return "groups with group.protocol=consumer need level " + std::to_string(kConsumerGroupsLevel) +
           "; request an unsafe downgrade if no client has used that protocol";
  }
  if (item.level < kRepeatedKeysLevel && version_level(image) >= kRepeatedKeysLevel &&
      image.find_topic(kOffsetsTopic) && image.find_topic(kTransactionsTopic) &&
      item.kind != UpdateFeatures::Kind::unsafe_downgrade) {
    return "the offsets of open transactions need level " + std::to_string(kRepeatedKeysLevel) +
           "; request an unsafe downgrade, and start an older release only after transaction.max.timeout.ms";
  }
  if (item.level < kShareGroupsLevel && version_level(image) >= kShareGroupsLevel && image.find_topic(kOffsetsTopic) &&
      item.kind != UpdateFeatures::Kind::unsafe_downgrade) {
    return "share groups and streams groups need level " + std::to_string(kShareGroupsLevel) +
           "; request an unsafe downgrade if no client has used them";
  }
  return {};
}

Status check_level(const ClusterImage& image, const UpdateFeatures::Item& item) {
  const auto found = image.features.find(item.name);
  const int16_t current = found == image.features.end() ? int16_t{0} : found->second;
  const std::string words = item.name + " at level " + std::to_string(item.level);
  if (item.name.empty() || item.level < 0) return Error{Errc::invalid_update_version, words};
  if (item.level < current && item.kind == UpdateFeatures::Kind::upgrade) {
    return Error{Errc::invalid_update_version,
                 words + " would be a downgrade from " + std::to_string(current) + ": request a downgrade"};
  }
  if (item.level > current && item.kind != UpdateFeatures::Kind::upgrade) {
    return Error{Errc::invalid_update_version, words + " would be an upgrade from " + std::to_string(current)};
  }
  if (item.name == kVersionFeature) {
    const std::string why = why_no_downgrade(image, item);
    if (!why.empty()) return Error{Errc::invalid_update_version, words + ": " + why};
  }
  if (item.level == 0) return ok();
  if (image.brokers.empty()) return Error{Errc::invalid_update_version, words + ": no broker is registered"};
  for (const auto& [id, broker] : image.brokers) {
    const auto range = broker.features.find(item.name);
    const std::string name = ": broker " + std::to_string(id.value());
    if (range == broker.features.end()) {
      return Error{Errc::invalid_update_version, words + name + " does not support it"};
    }
    if (item.level < range->second.min || item.level > range->second.max) {
      return Error{Errc::invalid_update_version, words + name + " supports levels " +
                                                     std::to_string(range->second.min) + " to " +
                                                     std::to_string(range->second.max)};
    }
  }
  return ok();
}

}  // namespace

void add_level_in_use(std::vector<machine::Record>& records, const ClusterImage& image, int16_t level) {
  if (level_in_use(image) >= level) return;
  add(records, ConfigRecord{static_cast<int8_t>(ConfigResourceType::broker), "", std::string(kLevelInUse),
                            std::to_string(level)});
}

Status require_level(const ClusterImage& image, int16_t level, std::string_view subjects) {
  if (version_level(image) >= level) return ok();
  return Error{Errc::unsupported_version,
               std::string(subjects) + " need " + std::string(kVersionFeature) + " at level " + std::to_string(level)};
}

Decision<UpdateFeaturesReply> decide(const ClusterImage& image, const UpdateFeatures& command) {
  Decision<UpdateFeaturesReply> decision;
  std::set<std::string_view> seen;
  bool all_right = true;
  for (const UpdateFeatures::Item& item : command.features) {
    Status outcome =
        seen.insert(item.name).second
            ? check_level(image, item)
            : Status(Error{Errc::invalid_update_version, item.name + " appears more than once in the request"});
    all_right = all_right && outcome.has_value();
    decision.reply.features.emplace_back(item.name, std::move(outcome));
  }
  if (!all_right) {
    for (auto& [name, outcome] : decision.reply.features) {
      if (outcome)
        outcome = Error{Errc::feature_update_failed,
                        name + ": not changed, because another feature of the request was refused"};
    }
    return decision;
  }
  if (command.validate_only) return decision;
  for (const UpdateFeatures::Item& item : command.features) {
    const auto found = image.features.find(item.name);
    if (item.level != (found == image.features.end() ? 0 : found->second)) {
      add(decision.records, FeatureRecord{item.name, item.level});
    }
  }
  return decision;
}

Decision<Status> decide(const ClusterImage& image, const SetVoters& command) {
  Decision<Status> decision{.records = {}, .reply = ok(), .also = {}};
  if (image.voters != command.voters) add(decision.records, VotersRecord{command.voters});
  return decision;
}

}  // namespace millrace::metadata
