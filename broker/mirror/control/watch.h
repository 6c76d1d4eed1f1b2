#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "broker/mirror/source/source.h"
#include "broker/protocol/messages/manage_mirrors.h"

namespace millrace::mirror {

using Request = protocol::ManageMirrorsRequest;
using Response = protocol::ManageMirrorsResponse;
using TopicStep = metadata::StepTopics::Step;

// The reports of a mirror's leaders. Those from an outdated leader epoch are left out.
struct Survey {
  std::map<Uuid, std::map<PartitionIndex, PartitionReport>> topics;

  const PartitionReport* find(const Uuid& topic, PartitionIndex partition) const;
};
using SurveyPointer = std::shared_ptr<const Survey>;

// A consumer group or share group of the source that has offsets in the mirror's topics.
struct SourceGroup {
  struct Commit {
    Offset offset;
    LeaderEpoch leader_epoch;
    std::string metadata;
    friend bool operator==(const Commit&, const Commit&) = default;
  };
  struct Position {
    Commit at_source;
    std::optional<Commit> held{};     // an earlier commit that waits for its records; a busy group is always ahead
    std::optional<Commit> copied{};   // the last one that the coordinator here has seen
    int64_t lag = -1;                 // of a share group: its unfinished records
    bool has_finished_later = false;  // in the last copy before a promotion: records after the first unfinished one
  };
  std::map<PartitionId, Position> positions;
  bool is_share = false;
  bool is_selected = false;
  bool has_members = false;
  bool differs = false;  // in the last copy before a promotion; see CommitOutcome
  std::optional<TimePoint> changed_at;
  std::vector<std::string> clients;

  bool is_active(TimePoint now) const {
    return has_members || (changed_at && now - *changed_at < std::chrono::minutes(1));
  }
};

// The passes of an import of schemas, which are numbered from 1.
struct SchemaPasses {
  uint64_t begun = 0, ended = 0;
  Status outcome = ok();  // of `ended`
  uint64_t wanted = 0;    // A promotion waits for this one.
  // The source's ends, if a promotion has given up waiting. While they stay the same, the next attempt needs no new
  // pass.
  std::optional<std::map<Uuid, std::vector<Offset>>> wanted_for;
  TimePoint awaited_at{};
};

// A promotion reads the source beside the driver. A late response must not undo what a later reading has copied.
class Readings {
 public:
  uint64_t begin() { return ++begun_; }
  // Call it before each change.
  bool may_apply(uint64_t reading) {
    newest_ = std::max(newest_, reading);
    return reading == newest_;
  }

 private:
  uint64_t begun_ = 0, newest_ = 0;
};

// What the controller's broker knows of a mirror besides the metadata. A new controller learns all of it again. Tasks
// of the mirror share it without locks; every change of the metadata names the state that it expects.
struct Watch {
  Watch(const Context& of_broker, SettingsStore& store, std::string mirror)
      : context(of_broker), settings(store), name(std::move(mirror)) {}

  // Points the connections to the mirror's present source.
  Task<Status> prepare(Source& source);
  Task<SurveyPointer> survey();
  // Keeps the error of a recurring task for the status, and logs it once.
  void note(const std::string& task, const Status& outcome);

  const Context& context;
  SettingsStore& settings;
  const std::string name;

  std::map<std::string, std::string> problems;  // by task
  std::optional<Error> source_failure;
  bool lacks_settings = false;
  bool has_reached_source = false;
  bool source_has_mirrors = false;
  bool is_source_administrator = false;  // a mirror of the source has called this cluster with Alter on it
  bool is_copied_by_source = false;      // the source is the standby of some selected topics
  bool knows_topics = false;
  std::map<std::string, std::string> skipped;  // topics, with the reasons
  std::map<Uuid, std::string> topic_problems;
  std::map<std::string, std::vector<std::string>> left_out;  // settings, by topic
  std::set<std::string, std::less<>> narrowed_acls;          // see AclChoice::narrowed
  std::set<std::string, std::less<>> closed_copies;          // see AclChoice::closed
  std::vector<metadata::Acl> lifted_denials;          // see AclChoice::lifted; from the last time that ACLs were copied
  std::set<std::string, std::less<>> exposed_copies;  // see AclChoice::exposed
  std::set<std::pair<std::string, Uuid>> coming_copies;   // the topics whose ACLs are copied before they are
  std::set<std::pair<std::string, Uuid>> guarded_copies;  // those for which that is done
  std::map<Uuid, std::vector<Offset>> source_ends;
  std::map<ProducerId, std::string> transactional_ids;

  SurveyPointer last_survey = std::make_shared<const Survey>();
  std::map<BrokerId, Throughput> throughputs;
  std::map<Uuid, std::string> new_notes;                  // until the metadata has them
  std::deque<std::pair<TimePoint, int64_t>> lag_history;  // in offsets
  std::optional<TimePoint> unreported_since;

  std::map<std::string, SourceGroup> groups;
  std::map<std::string, ConfigValues> group_configs;  // as they were last copied
  bool looks_for_deleted_groups = true;
  TimePoint searches_again_at{};         // after a failure
  std::set<PartitionId> awaited_checks;  // copies in which that search could delete nothing yet
  std::set<std::pair<std::string, PartitionId>> missing_offsets;   // by group, at the last such search
  std::set<std::pair<std::string, PartitionId>> vanished_offsets;  // that the source was seen to have, and then to lack
  uint64_t final_group_copies = 0;
  // Counts how often promotions have begun to read the settings of topics or groups. A response to an earlier request
  // is dropped, because nothing would correct it after the promotion.
  uint64_t final_config_readings = 0;
  Readings acl_readings, quota_readings;
  bool is_promoting = false;
  SchemaPasses schema_passes;
};

// Tasks in Watch::problems.
inline constexpr const char* kCopyingOffsets = "copying offsets";
inline constexpr const char* kChoosingAcls = "choosing ACLs";
inline constexpr const char* kCopyingQuotas = "copying quotas";

// How long a promoted topic is watched for producers and consumers that are still at the source.
inline constexpr int64_t kWatchedAfterPromotionMs = 86'400'000;
// Whether the topic exists, and is copied or was promoted lately.
bool is_watched(const metadata::ClusterImage& image, const MirroredTopic& entry, Timestamp now_ms);
void add_note(MirroredTopic& entry, std::string note);
std::string name_of(const Watch& watch, ProducerId producer);

// Divides a mirror's rate limit. Brokers that need less than an equal share leave the rest to the others.
std::map<BrokerId, int64_t> share_rate(int64_t bytes_per_second, const std::map<BrokerId, Throughput>& brokers);

// The topics that a request selects. Error: invalid_config.
Result<Selection> selection_of(const Request& request);

}  // namespace millrace::mirror
