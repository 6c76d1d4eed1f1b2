#pragma once

#include <optional>
#include <set>
#include <variant>

#include "broker/metadata/commands/commands.h"
#include "broker/metadata/image/mirrors.h"

// The commands for mirrors. Those that have an `expected` state fail with conflict if the state is another.
namespace millrace::metadata {

inline constexpr size_t kMirrorsMax = 64;
inline constexpr size_t kMirroredAccessMax = 10'000;  // ACLs of one mirror, and also its quotas
// One command must have room for a mirror's list of ACLs, for the removal of all earlier ones, and for their
// successors.
inline constexpr size_t kMirroredAclBytesMax = 2 << 20;
inline size_t text_bytes(const Acl& acl) { return acl.name.size() + acl.principal.size() + acl.host.size(); }
// A long ACL counts as several, so that ACLs whose weights are within the first limit are also within the second.
inline size_t acl_weight(const Acl& acl) { return 1 + text_bytes(acl) / 200; }
// A promotion raises the leader epochs by this much, so that they are above those that the source reaches afterwards.
inline constexpr int32_t kPromotionEpochStep = 100'000;
inline constexpr LeaderEpoch kSourceEpochMax{INT32_MAX - 100 * kPromotionEpochStep};

// Creates, changes or removes a mirror. It can be removed once all its topics are writable or deleted.
struct SetMirror {
  std::string name;
  std::optional<Mirror> expected;
  std::optional<Mirror> next;
};

// Makes a topic like that of the source: creates it, adds partitions, and raises leader epochs above the source's.
struct FollowTopic {
  std::string mirror;
  std::string name;
  Uuid source_id;
  Uuid id;                             // zero creates the topic
  std::vector<LeaderEpoch> epochs;     // one for each partition of the source
  std::optional<ConfigValues> config;  // of a new topic; an existing one takes only the settings that mirrors copy
  int32_t replication_factor = kDefaultCount;
  bool is_of_tenant = false;
};

// Changes the entries of topics, all or none, and changes their partitions to suit the new stages:
// - A topic that stops being a copy gets a new first epoch (kFirstEpoch), so its leaders forget the copied producers.
// - A topic that becomes a copy gets leader epochs of at least `epoch_min`.
// - After a truncation, the replicas outside the in-sync sets count as having given up records.
struct StepTopics {
  struct Step {
    std::optional<MirroredTopic> expected;
    std::optional<MirroredTopic> next;
    LeaderEpoch epoch_min{0};
    std::map<PartitionIndex, LeaderEpoch> expected_epochs{};
  };
  std::vector<Step> steps;
};

// Creates the topic that receives the records which `topic` is about to truncate, and sets its `saved_in`.
struct CreateSavedTopic {
  Uuid topic;
};

// Makes the ACLs that follow the mirror's source equal to those of the source. It never creates an ACL again that was
// deleted here. What others have created stays, unless the two clusters are a primary and its standby.
struct FollowAcls {
  std::string mirror;
  std::vector<Acl> created;
  std::vector<Acl> kept{};                   // These stay if they exist, and are not created.
  std::vector<Acl> revoked{};                // The source had copied these from this cluster, and has deleted them.
  bool is_paired = false;                    // The source has a mirror of this cluster.
  std::set<std::string> copied_by_source{};  // the topics of that mirror, including promoted and deleted ones
  // The source has Alter on this cluster. No other source may change the ACLs that this cluster has set itself.
  bool is_from_administrator = false;
  bool expects_copies = false;  // The mirror is about to create some, so it counts as having them.
};

// The same for quotas. One that was set or deleted here stays as it is.
struct FollowQuotas {
  std::string mirror;
  std::map<QuotaEntity, QuotaLimits> quotas;
  bool is_from_administrator = false;
};

struct ChangeMirrors {
  std::variant<SetMirror, FollowTopic, StepTopics, CreateSavedTopic, FollowAcls, FollowQuotas> change;
};

// Whether FollowTopic raises this epoch. It stays a few elections ahead, so that the copy need not wait after one.
inline bool needs_higher_epoch(LeaderEpoch own, LeaderEpoch of_source) {
  constexpr int32_t kElectionsAhead = 5;
  return of_source <= kSourceEpochMax && own < of_source.next(kElectionsAhead);
}

}  // namespace millrace::metadata
