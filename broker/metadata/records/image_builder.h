#pragma once

#include <memory>
#include <set>
#include <vector>

#include "broker/machine/record.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/records/records.h"

namespace millrace::metadata {

// Applies records of the metadata log in order and produces images; nothing else writes a ClusterImage. A published
// image never changes, because the builder copies on write: the top level at the first change after image(), the maps
// at the first change of a topic, and each topic at its own first change. Later changes before the next image() happen
// in place, so the replay of a long log copies nothing. Has one owner at a time; not thread-safe.
class ImageBuilder {
 public:
  ImageBuilder();
  explicit ImageBuilder(ImagePointer base);
  ImageBuilder(ImageBuilder&&) = default;
  ImageBuilder& operator=(ImageBuilder&&) = default;

  // The record comes from this controller or its log, so one that does not fit (for example, a partition of an unknown
  // topic) is a bug and fails an ENSURE.
  void apply(Offset offset, const MetadataRecord& record);
  // The same for the encoded record of a machine. ENSUREs that it decodes; use apply_encoded() for a log that is being
  // read.
  void apply(Offset offset, const machine::Record& record);
  // For replay. Errors: malformed or unsupported_version if the bytes are no valid record, corrupt if the record does
  // not fit the image.
  Status apply_encoded(Offset offset, BytesView value);

  // Sets the active controller, which is not a record of the log.
  void set_controller(BrokerId id) { own_image().controller = id; }
  const ClusterImage& current() const { return *image_; }
  ImagePointer image();

 private:
  Status try_apply(Offset offset, const MetadataRecord& record);
  // Applies a dynamic configuration value that overrides what the broker registered.
  static void tell(BrokerImage& broker, std::string_view name, const std::string& value);
  Status change(const ClusterRecord& record);
  Status change(const FeatureRecord& record);
  Status change(const RegisterBrokerRecord& record);
  Status change(const UnregisterBrokerRecord& record);
  Status change(const FenceBrokerRecord& record);
  Status change(const TopicRecord& record);
  Status change(const PartitionRecord& record);
  Status change(const PartitionChangeRecord& record);
  Status change(const RemoveTopicRecord& record);
  Status change(const ConfigRecord& record);
  Status change(const ProducerIdsRecord& record);
  Status change(const StopPermitRecord& record);
  Status change(const StopPermitEndRecord& record);
  Status change(const VotersRecord& record);
  Status change(const DecommissionRecord& record);
  Status change(const MinInsyncChangedRecord& record);
  Status change(const ClientQuotaRecord& record);
  Status change(const AclRecord& record);
  Status change(const UserRecord& record);
  Status change(const DelegationTokenRecord& record);
  Status change(const LoginSecretRecord& record);
  Status change(const RemoteLogRecord& record);
  Status change(const RetiredTierRecord& record);
  Status change(const BackupRecord& record);
  Status change(const RestoreRecord& record);
  Status change(const TrashRecord& record);
  Status change(const MirrorRecord& record);
  Status change(const MirroredTopicRecord& record);
  ClusterImage& own_image();
  void own_maps();
  TopicImage* own_topic(Uuid id);  // null if unknown

  std::shared_ptr<ClusterImage> image_;
  bool shared_ = false;                                     // image_ has been published
  bool maps_shared_ = false;                                // the maps of image_ have been published
  std::map<Uuid, std::shared_ptr<TopicImage>> own_topics_;  // created or copied since
  std::shared_ptr<ClientQuotas> own_quotas_;                // likewise, or null
  std::shared_ptr<GroupConfigs> own_group_configs_;         // likewise, or null
  std::shared_ptr<MetricSubscriptions> own_subscriptions_;  // likewise, or null
  std::shared_ptr<Acls> own_acls_;                          // likewise, or null
  std::shared_ptr<Tiers> own_tiers_;                        // likewise, or null
  std::shared_ptr<Recovery> own_recovery_;                  // likewise, or null
  std::shared_ptr<Mirrors> own_mirrors_;                    // likewise, or null
  std::shared_ptr<Users> own_users_;                        // likewise, or null
};

// Returns a snapshot: records that build `image` from an empty one, in a valid order.
std::vector<MetadataRecord> snapshot_of(const ClusterImage& image);
void add_access_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records);    // a part of it
void add_recovery_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records);  // likewise
void add_mirrors_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records);   // likewise
void add_tiers_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records);     // likewise

}  // namespace millrace::metadata
