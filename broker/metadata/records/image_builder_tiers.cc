// ImageBuilder: the records of tiered storage.
#include "broker/metadata/records/image_builder.h"
#include "broker/metadata/records/own_copy.h"

namespace millrace::metadata {

Status ImageBuilder::change(const RemoteLogRecord& record) {
  own_copy(own_tiers_, image_->tiers).logs.put(record.log.id, std::make_shared<const RemoteLog>(record.log));
  image_->tiers = own_tiers_;
  return ok();
}

Status ImageBuilder::change(const RetiredTierRecord& record) {
  Tiers& tiers = own_copy(own_tiers_, image_->tiers);
  for (int32_t i = 0; i < record.partitions; ++i) tiers.logs.erase(RemoteLogId{record.tier, PartitionIndex{i}});
  if (record.has_objects) {
    tiers.retired.put(record.tier, true);
  } else {
    tiers.retired.erase(record.tier);
  }
  image_->tiers = own_tiers_;
  return ok();
}

void add_tiers_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records) {
  for (const auto& each : tiers_of(image).logs) records.emplace_back(RemoteLogRecord{*each.second});
  for (const auto& each : tiers_of(image).retired) records.emplace_back(RetiredTierRecord{each.first});
}

}  // namespace millrace::metadata
