#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "broker/metadata/image/acls.h"
#include "broker/metadata/image/client_quotas.h"
#include "broker/metadata/image/cluster_image.h"

// What the metadata log knows about mirrors. It has no credentials. See docs/internals/mirrors.md.
namespace millrace::metadata {

// Hidden entries of a topic's configuration. A copy has the topic ID of its source, so the first, TOPIC_ID/COPY_ID,
// tells it from an earlier copy that was deleted. It does not apply to a topic that is restored with another ID. The
// second counts the truncations after which other records can have the same offsets
// and leader epochs.
inline constexpr std::string_view kCopyId = "millrace.controller.copy.id";
inline constexpr std::string_view kCopyTruncations = "millrace.controller.copy.truncations";

// A link to another cluster, the source, whose topics this cluster copies.
struct Mirror {
  std::string name;
  std::string owner{};        // NAMESPACE/NAME of a KafkaMirror, or ""
  ConfigValues properties{};  // see broker/protocol/mirror_api.h
  Uuid settings{};            // names the file in which each broker has the client settings; zero: there are none
  std::string source_cluster{};
  std::string listener{};  // of this cluster, by which a source that becomes the standby reaches it
  bool is_paused = false;
  bool is_finished = false;  // all topics were promoted, so it picks up no new ones, and no ACLs or quotas
  // These follow the source. One that does not exist was deleted here, and is not created again.
  std::vector<Acl> acls{};
  std::vector<QuotaEntity> quotas{};

  static auto fields(auto& s) {
    return std::tie(s.name, s.owner, s.properties, s.settings, s.source_cluster, s.listener, s.is_paused, s.is_finished,
                    s.acls, s.quotas);
  }
  friend bool operator==(const Mirror&, const Mirror&) = default;
};

// What a mirror means for the partitions of a topic.
enum class MirrorRole : uint8_t {
  none,
  read_only,  // The records are this cluster's own. Open transactions may end, and nothing else is appended.
  copy,       // The log is a copy, with the offsets and the leader epochs of another one. Clients can only read it.
};

// A topic of a mirror. The entry outlives the topic, so that the mirror does not bring a deleted topic back.
struct MirroredTopic {
  enum class Stage : int8_t {
    copying,
    promoted,
    read_only,   // this cluster is the source, and its standby is about to take over
    saving,      // the records from `cuts` on are copied to the topic `saved_in`
    truncating,  // the leaders truncate their logs to `cuts`
    receiving,   // the topic is the `saved_in` of another
  };
  // What the source, a Millrace cluster, must be told. The numbers are those of protocol::HandOver.
  enum class Message : int8_t { none, refuse_writes, accept_writes, follow };

  Uuid id;
  std::string name{};
  std::string mirror{};
  Uuid source_id{};  // zero if the source has no topic IDs
  Stage stage = Stage::copying;
  Timestamp since_ms = 0;  // when it became a copy
  // No tombstone that the copy needs was written before this time; see PartitionCopy::check_tombstones().
  Timestamp complete_ms = 0;

  Message message = Message::none;
  Timestamp switch_until_ms = 0;  // refuse_writes is taken back at this time
  Offset told_at{0};              // at the source: the standby's metadata offset in the last message that had an effect

  Timestamp promoted_ms = 0;
  bool was_forced = false;
  bool is_followed = false;  // since the promotion, the source copies this cluster
  // Once promoted: where the copied records end in each partition; empty until all leaders have reported them.
  // Before: see gaps_to().
  std::vector<Offset> ends{};

  std::map<PartitionIndex, Offset> cuts{};
  // Replicas recognize the records to truncate by their leader epochs, so those that are down can do it later.
  bool cuts_by_epoch = false;
  Uuid saved_in{};

  std::vector<std::string> notes{};  // for people, the newest last

  // Unless it is 0, the copy may skip offsets below this one that the source has compacted, and it has not been shown
  // yet that no tombstone was among them.
  Offset gaps_to(PartitionIndex partition) const {
    const auto index = static_cast<size_t>(partition.value());
    return stage != Stage::promoted && index < ends.size() ? ends[index] : Offset{0};
  }
  MirrorRole role() const {
    if (stage == Stage::promoted) return MirrorRole::none;
    return stage == Stage::read_only ? MirrorRole::read_only : MirrorRole::copy;
  }
  static auto fields(auto& s) {
    return std::tie(s.id, s.name, s.mirror, s.source_id, s.stage, s.since_ms, s.complete_ms, s.message,
                    s.switch_until_ms, s.told_at, s.promoted_ms, s.was_forced, s.is_followed, s.ends, s.cuts,
                    s.cuts_by_epoch, s.saved_in, s.notes);
  }
  friend bool operator==(const MirroredTopic&, const MirroredTopic&) = default;
};

struct Mirrors {
  SharedMap<std::string, std::shared_ptr<const Mirror>> by_name;
  SharedMap<Uuid, std::shared_ptr<const MirroredTopic>> topics;

  friend bool operator==(const Mirrors& a, const Mirrors& b);  // compares contents
};

const Mirrors& mirrors_of(const ClusterImage& image);
const Mirror* find_mirror(const ClusterImage& image, std::string_view name);
const MirroredTopic* find_mirrored(const ClusterImage& image, const Uuid& topic);
MirrorRole mirror_role(const ClusterImage& image, const Uuid& topic);
// Whether a prefix or a wildcard that the mirror has not copied grants this permission for a single resource.
bool is_implied_by_own_pattern(const ClusterImage& image, const Mirror& mirror, Acl acl);
// The permissions that the mirror has copied, and that were deleted here.
std::vector<Acl> revoked_acls(const ClusterImage& image, const Mirror& mirror);

Uuid copy_id_of(const TopicImage& topic);                          // zero if it has none
Uuid copy_id_of(const TopicImage& topic, const Uuid& earlier_id);  // that it had before it was deleted and undeleted
// Whether records that the topic had in `before` may have been replaced in a way that their leader epochs do not show.
bool is_copied_again(const TopicImage& before, const TopicImage& now);
// Whether the records that a transaction has written to the topic since this time have been given up for a standby's.
bool has_yielded_since(const ClusterImage& image, std::string_view topic, Timestamp time);

}  // namespace millrace::metadata
