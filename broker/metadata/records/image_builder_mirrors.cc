// ImageBuilder: mirrors.
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/metadata/records/own_copy.h"

namespace millrace::metadata {

Status ImageBuilder::change(const MirrorRecord& record) {
  auto& by_name = own_copy(own_mirrors_, image_->mirrors).by_name;
  record.mirror ? by_name.put(record.name, record.mirror) : by_name.erase(record.name);
  image_->mirrors = own_mirrors_;
  return ok();
}

Status ImageBuilder::change(const MirroredTopicRecord& record) {
  auto& topics = own_copy(own_mirrors_, image_->mirrors).topics;
  record.topic ? topics.put(record.id, record.topic) : topics.erase(record.id);
  image_->mirrors = own_mirrors_;
  own_topic(record.id);  // Brokers then see a changed topic, and configure its partitions again.
  return ok();
}

void add_mirrors_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records) {
  for (const auto& [name, mirror] : mirrors_of(image).by_name) records.emplace_back(MirrorRecord{name, mirror});
  for (const auto& [id, topic] : mirrors_of(image).topics) records.emplace_back(MirroredTopicRecord{id, topic});
}

}  // namespace millrace::metadata
