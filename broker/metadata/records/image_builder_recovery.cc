// ImageBuilder: backups, restores and the trash.
#include "broker/metadata/records/image_builder.h"
#include "broker/metadata/records/own_copy.h"

namespace millrace::metadata {

Status ImageBuilder::change(const BackupRecord& record) {
  own_copy(own_recovery_, image_->recovery).backup = record.state;
  image_->recovery = own_recovery_;
  return ok();
}

Status ImageBuilder::change(const RestoreRecord& record) {
  auto& restores = own_copy(own_recovery_, image_->recovery).restores;
  record.restore ? restores.put(record.id, std::make_shared<const Restore>(*record.restore))
                 : restores.erase(record.id);
  image_->recovery = own_recovery_;
  return ok();
}

Status ImageBuilder::change(const TrashRecord& record) {
  Trash& trash = own_copy(own_recovery_, image_->recovery).trash;
  record.topic ? trash.put(record.id, std::make_shared<const TrashedTopic>(*record.topic)) : trash.erase(record.id);
  image_->recovery = own_recovery_;
  return ok();
}

void add_recovery_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records) {
  const Recovery& recovery = recovery_of(image);
  if (recovery.backup != BackupState()) records.emplace_back(BackupRecord{recovery.backup});
  for (const auto& [id, restore] : recovery.restores) records.emplace_back(RestoreRecord{id, *restore});
  for (const auto& [id, topic] : recovery.trash) records.emplace_back(TrashRecord{id, *topic});
}

}  // namespace millrace::metadata
