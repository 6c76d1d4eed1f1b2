#pragma once

#include "broker/mirror/control/access_rules.h"
#include "broker/mirror/control/watch.h"
#include "broker/protocol/mirror_api.h"

// What the controller's broker does for a mirror. A task that takes a Source needs it for itself, prepared by the
// Watch. References must outlive the tasks. See docs/internals/mirrors.md.
namespace millrace::mirror {

// watch.cc: returns the names that `selects` accepts. A tenant chooses both its patterns and the names, and all mirrors
// share one loop, so it pauses whenever it has worked for a moment.
Task<std::set<std::string_view>> select_names(const Context& context, std::vector<std::string_view> names,
                                              bool is_tenant, std::function<bool(std::string_view)> selects);
Task<std::set<std::string_view>> selected_groups(const Context& context, const Spec& spec,
                                                 std::vector<std::string_view> names);
Task<std::set<std::string_view>> selected_topics(const Context& context, const Spec& spec, const SourceView& view);

// follow_topics.cc: creates and grows topics, and raises their leader epochs. Only `with_configs` does it ask for the
// settings of the existing ones.
Task<Status> follow_topics(Watch& watch, Source& source, const SourceView& view, bool with_configs);

// follow_groups.cc: reads the offsets of groups, and commits those whose records are here. The topics in `final` are
// about to be promoted, so it fails unless all their offsets are settled and committed.
Task<Status> follow_groups(Watch& watch, Source& source, const SourceView& view, const std::set<Uuid>& final);
// Returns the commit that this cluster can have while its copy ends at `limit`; nothing if it keeps the last one.
std::optional<SourceGroup::Commit> choose_commit(SourceGroup::Position& position, Offset limit);
// The brokers that lead partitions of __consumer_offsets, with the numbers of those. Error: would_block.
Result<std::map<BrokerId, uint32_t>> coordinators_of(const metadata::ClusterImage& image);
// Returns the offsets that groups have in the topics, from all coordinators of this cluster.
Task<Result<std::vector<GroupHere>>> offsets_here(const Context& context, std::vector<Uuid> topics);

// source_groups.cc: asks for the clients of active groups and the names of transactional producers, as far as the
// source tells them.
Task<Done> name_applications(Watch& watch, Source& source, const SourceView& view);

// follow_group_configs.cc: its error names a group whose configuration is not copied.
Task<Status> follow_group_configs(Watch& watch, Source& source);
// The keys that the source sets follow it. Once some topics are promoted, only its changes since `seen` do.
std::vector<metadata::ConfigChange> group_config_changes(const ConfigValues& here, const ConfigValues& seen,
                                                         const ConfigValues& source, bool is_partly_promoted);

// follow_gaps.cc: lets the leaders skip compacted offsets, and notes when they have checked the keys.
Task<Status> follow_gaps(Watch& watch);
MirroredTopic with_gaps(MirroredTopic entry, const std::map<PartitionIndex, GapReport>& reports);
inline constexpr const char* kKeysUnchecked =
    "the source has compacted records before they were copied, and the search for deleted keys has not finished";

// access_here.cc
AccessHere access_here(const Watch& watch, const Spec& spec, const metadata::ClusterImage& image, const Mirror& mirror);
bool has_yielded(const metadata::ClusterImage& image, const std::string& mirror);  // to the source, in a switch

// follow_access.cc: ACLs and quotas. It fails if a revocation may be missing, and notes other faults in the watch.
Task<Status> follow_access(Watch& watch, Source& source);
Task<Status> follow_acls(Watch& watch, Source& source);  // even if the mirror has no copies
// Whether that outcome must hold up new copies and a planned promotion. A source that has never had an authorizer or
// let the mirror read its ACLs is only reported.
bool may_lack_acls(const Mirror& mirror, const Status& copied);

// follow_schemas.cc: imports schemas whenever the mirror asks for it. The task does not end.
Task<Done> follow_schemas(Watch& watch);
bool imports_schemas(const Mirror* mirror);  // also while it is paused
Result<std::unique_ptr<SchemaImport>> open_import(const Context& context, const std::string& mirror, const Spec& spec,
                                                  const ConfigValues& settings);
// Adapts the settings of a copy to this cluster's schema registry, and explains the changes in `left_out`.
void fit_to_registry(const Context& context, std::string_view topic, ConfigValues& config,
                     std::vector<std::string>& left_out);

// promotion.cc
inline constexpr const char* kNoTopicSelected =
    "The mirror selects none of the topics that the source has and lets it describe.";
Task<Result<Response>> promote(Watch& watch, Request request);
// Removes all topics from the mirror, so that they become ordinary topics. It does not contact the source.
Task<Status> release_topics(Watch& watch);
// Records where the copied records of promoted topics end. Returns whether all are known.
Task<Result<bool>> record_ends(Watch& watch, const Survey& survey);

// standby.cc, at the standby: sends the messages of one kind that topics have for the source. refuse_writes needs
// the `view` that the promotion relies on.
Task<Result<Response>> tell_source(Watch& watch, Source& source, MirroredTopic::Message message,
                                   const SourceView* view = nullptr);
// The same for all messages but refuse_writes, which it takes back once it has expired.
Task<Status> settle_with_source(Watch& watch, Source& source);
Task<Result<std::vector<Response::MirrorStatus>>> mirrors_at_source(Watch& watch, Source& source);  // of this cluster
// The states of the topics in the source's mirrors of this cluster, by name, without deleted and skipped ones.
Task<Result<std::map<std::string, std::string>>> states_at_source(Watch& watch, Source& source);
// Takes back a refuse_writes that has reached the source only after its accept_writes.
Task<Status> release_forgotten_topics(Watch& watch, Source& source);
// Takes back each refuse_writes at once, before the mirror is removed.
Task<Status> abandon_switch(Watch& watch);
// At the source: returns the name of the mirror that has the topics now, or "", and adds warnings.
Task<Result<std::string>> take_hand_over(const Context& context, const Request& request, std::string listener,
                                         Response& response);
// What one message does to a topic of the source; no step if it has no effect. Pure. The next entry lacks its mirror.
Result<std::optional<TopicStep>> step_for(const metadata::ClusterImage& image, const Request& request,
                                          const Request::TopicHandOver& told, Timestamp now_ms);
// Adds an obstacle unless the ends of the read-only topics are final.
Task<Done> check_read_only(Watch& watch, const Request& request, Response& response);

// truncation.cc: begins the truncation of the selected partitions that have halted for it.
Task<Status> begin_truncation(Watch& watch, const Selection& topics, Response& response);
// Takes the next step with each topic that is being saved or truncated.
Task<Status> continue_truncation(Watch& watch, const Survey& survey);

// verification.cc
Task<Result<Response>> verify(Watch& watch, Request request);

// status.cc: from what the watch has.
Response::MirrorStatus status_of(const Watch& watch, const metadata::ClusterImage& image, bool with_partitions);
// Leaves out details until about `bytes` remain, and says so. Only the topics of an administrator's mirror all stay,
// because a paired cluster relies on their states.
void shorten(Response::MirrorStatus& status, size_t bytes);
// Returns a warning for each selected topic whose copy was deleted here.
std::vector<std::string> deleted_copies(const metadata::ClusterImage& image, std::string_view mirror,
                                        const Selection& topics);
// For how long the partition has lacked records of the source, and how many; -1 if that is unknown.
struct Lag {
  int64_t offsets = -1;
  int64_t ms = -1;
};
Lag lag_of(const Watch& watch, const PartitionId& id, const PartitionReport& report);

}  // namespace millrace::mirror
