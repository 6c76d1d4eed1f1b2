#include "broker/backup/point.h"

#include <algorithm>
#include <array>
#include <ctime>

#include "broker/metadata/commands/commands.h"
#include "broker/metadata/image/bucket_folder.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/objects/object_store.h"
#include "broker/protocol/compression.h"
#include "broker/tiering/format.h"

namespace millrace::backup {

namespace {

constexpr size_t kPointBytesMax = size_t{1} << 30;  // before compression

bool belongs_in_point(const metadata::MetadataRecord& record) {
  using namespace metadata;
  if (const auto* config = std::get_if<ConfigRecord>(&record)) {
    static constexpr std::array kLeftOut{
        "millrace.controller.", "millrace.restore.", "millrace.s3.", "listener", "password", "sasl.", "ssl."};
    const auto is_in_name = [&](const char* part) { return config->name.find(part) != std::string::npos; };
    return config->resource_type != static_cast<int8_t>(ConfigResourceType::broker) ||
           (config->resource.empty() && std::none_of(kLeftOut.begin(), kLeftOut.end(), is_in_name));
  }
  // The offsets of an undeleted topic may still have its former ID.
  if (const auto* trashed = std::get_if<TrashRecord>(&record)) return !trashed->topic->successor.is_zero();
  return !std::holds_alternative<BackupRecord>(record) && !std::holds_alternative<DelegationTokenRecord>(record) &&
         !std::holds_alternative<RegisterBrokerRecord>(record) && !std::holds_alternative<DecommissionRecord>(record) &&
         !std::holds_alternative<StopPermitRecord>(record) && !std::holds_alternative<VotersRecord>(record);
}

}  // namespace

void PartitionBackup::drop_packs() {
  packed = archived;
  packed_bytes = 0;
  packed_since = 0;
}

void PartitionBackup::drop_archive() {
  archived = {.end = floor()};
  last_object = archived_bytes = archived_objects = 0;
}

const PartitionBackup& Point::find(const PartitionId& id) const {
  static const PartitionBackup kEmptyLog;
  const auto found = partitions.find(id);
  return found == partitions.end() ? kEmptyLog : found->second;
}

bool is_backed_up(const metadata::TopicImage& topic) {
  return topic.name != metadata::kTransactionsTopic && !is_being_restored(topic);
}

std::vector<std::string> metadata_for_point(const metadata::ClusterImage& image) {
  std::vector<std::string> records;
  for (metadata::MetadataRecord& record : snapshot_of(image)) {
    if (auto* cluster = std::get_if<metadata::ClusterRecord>(&record))
      cluster->cluster_id = bucket_folder_of(image, image.cluster_id);
    if (belongs_in_point(record)) records.emplace_back(metadata::encode(record).text());
  }
  return records;
}

// A discarded copy never returns with a restore.
void drop_earlier_copies(const metadata::ClusterImage& before, const metadata::ClusterImage& now,
                         PartitionBackups& partitions) {
  for (const metadata::TopicChange& change : metadata::TopicChanges::between(before, now)) {
    // The topic that had the ID before may have had another name.
    const metadata::TopicImage* const earlier = change.now == nullptr ? nullptr : before.find_topic(change.now->id);
    if (earlier == nullptr || (earlier->name == change.now->name && !is_copied_again(*earlier, *change.now))) continue;
    partitions.erase(partitions.lower_bound({change.now->id, PartitionIndex{0}}),
                     partitions.upper_bound({change.now->id, PartitionIndex{INT32_MAX}}));
  }
}

Result<Bytes> encode_point(const Point& point) {
  const Bytes plain = encode_value(point);
  TRY_ASSIGN(const Bytes compressed, protocol::compress(protocol::Codec::zstd, plain.view(), 1));
  Bytes section = tiering::encode_section(std::string(compressed.text()), {point.time});
  if (plain.size() > kPointBytesMax || section.size() > objects::kObjectBytesMax) {
    return Error{Errc::message_too_large, "the cluster's metadata is too large for a restore point"};
  }
  return section;
}

Result<PointPointer> decode_point(const Bytes& bytes, Timestamp time) {
  TRY_ASSIGN(const std::string compressed, tiering::decode_section<std::string>(bytes.view(), {time}));
  TRY_ASSIGN(const Bytes plain, protocol::decompress(protocol::Codec::zstd, as_bytes(compressed), kPointBytesMax));
  TRY_ASSIGN(Point point, decode_value<Point>(plain.view()));
  if (point.time != time) return Error{Errc::corrupt, "it has another time than its key"};
  metadata::ImageBuilder builder;
  for (const std::string& record : point.metadata) TRY(builder.apply_encoded(Offset{0}, as_bytes(record)));
  point.image = builder.image();
  return std::make_shared<const Point>(std::move(point));
}

std::string partition_name(const metadata::ClusterImage& image, const PartitionId& id) {
  const metadata::TopicImage* const topic = image.find_topic(id.tier);
  return "partition " + std::to_string(id.partition.value()) + " of topic " +
         (topic != nullptr ? topic->name : id.tier.to_string());
}

std::string format_time(Timestamp time) {
  const std::time_t seconds = time / 1000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 40> text{};
  return std::string(text.data(), std::strftime(text.data(), text.size(), "%FT%T.", &parts)) +
         std::to_string(1000 + time % 1000).substr(1) + "Z";
}

}  // namespace millrace::backup
