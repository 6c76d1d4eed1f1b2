// Copies the offsets of the source's groups. Queues move, too: for a share group, that is its first unfinished record.
#include <algorithm>
#include <list>

#include "broker/mirror/control/source_groups.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/hash.h"

namespace millrace::mirror {
namespace {

using Commit = SourceGroup::Commit;

constexpr size_t kItemsOfCallMax = 20'000;
constexpr Duration kFailedSearchPause = std::chrono::seconds(5);  // In a search, all coordinators read all offsets.

void note_vanished(Watch& watch, const std::string& group, const PartitionId& partition) {
  constexpr size_t kVanishedMax = 100'000;  // A former primary keeps the others.
  constexpr size_t kUsualNameBytes = 256;
  if (watch.vanished_offsets.size() < kVanishedMax / (1 + group.size() / kUsualNameBytes))
    watch.vanished_offsets.emplace(group, partition);
  watch.looks_for_deleted_groups = true;
}

// Failed readings add groups and remove none, so a tenant's source could otherwise pile them up.
void forget_if_too_many(Watch& watch) {
  size_t bytes = 0;
  for (const auto& [name, group] : watch.groups) {
    bytes += sizeof(group) + name.size();
    for (const auto& each : group.positions) bytes += sizeof(each) + each.second.at_source.metadata.size();
  }
  if (bytes > 2 * kGroupBytesOfTenantMax) watch.groups.clear();
}

void remember(Watch& watch, GroupReading& reading) {
  // A group that was not listed may have a coordinator that has not answered.
  const auto is_gone = [&](const auto& each) {
    const auto read = reading.groups.find(each.first);
    return read == reading.groups.end() ||
           (!read->second.is_read && !read->second.is_selected && each.second.is_selected);
  };
  std::erase_if(watch.groups, [&](const auto& each) {
    if (!reading.outcome || !is_gone(each)) return false;
    for (const auto& position : each.second.positions) note_vanished(watch, each.first, position.first);
    return true;
  });
  for (const auto& [name, read] : reading.groups) {
    if (!read.is_read) continue;
    const bool is_known = watch.groups.contains(name);
    SourceGroup& group = watch.groups[name];
    for (auto at = group.positions.begin(); at != group.positions.end();) {
      const bool stays = group.is_share == read.is_share && read.commits.contains(at->first);
      if (!stays) note_vanished(watch, name, at->first);
      at = stays ? std::next(at) : group.positions.erase(at);
    }
    group.is_share = read.is_share;
    group.is_selected = read.is_selected;
    group.has_members = read.has_members;
    for (const auto& [id, commit] : read.commits) {
      const auto [position, is_new] = group.positions.try_emplace(id, SourceGroup::Position{commit});
      if (is_known && !is_new && position->second.at_source != commit) group.changed_at = watch.context.clock->now();
      position->second.at_source = commit;
      position->second.lag = read.lags.contains(id) ? read.lags.at(id) : -1;
    }
    if (group.positions.empty()) watch.groups.erase(name);
  }
}

std::vector<GroupCopy::Item> items_of(SourceGroup& group, const metadata::ClusterImage& image, const Survey& survey,
                                      const std::set<Uuid>& final, TimePoint now) {
  std::vector<GroupCopy::Item> items;
  for (auto& [id, position] : group.positions) {
    const MirroredTopic* const entry = find_mirrored(image, id.first);
    const PartitionReport* const report = survey.find(id.first, id.second);
    if (!final.empty() && !final.contains(id.first)) continue;
    // The offsets of a source that has diverged belong to other records.
    if (entry == nullptr || report == nullptr || report->halt == Halt::diverged) continue;
    const bool is_final = final.contains(id.first), is_promoted = entry->stage == Stage::promoted;
    if (is_promoted ? entry->was_forced : entry->stage != Stage::copying || (!is_final && !report->is_checked))
      continue;
    const Offset limit = is_promoted && !entry->is_followed ? report->inherited_end : report->high_watermark;
    std::optional<Commit> commit =
        choose_commit(position, is_final && position.at_source.offset > report->source_end ? Offset{INT64_MAX} : limit);
    position.has_finished_later = is_final && position.lag >= 0 &&
                                  position.lag < report->high_watermark.value() - position.at_source.offset.value();
    if (!commit) continue;
    // Java's consumer ignores the metadata of a partition whose leader epoch is below that of its offset.
    if (commit->leader_epoch > report->leader_epoch) commit->leader_epoch = kNoLeaderEpoch;
    if (commit == position.copied && !is_final) continue;
    // In a former primary, what clients have committed is older than what they commit in the new one.
    const bool overtakes = !is_promoted && (group.is_active(now) || entry->told_at > Offset{0});
    items.push_back({id.first, id.second, commit->offset, commit->leader_epoch, commit->metadata, overtakes});
  }
  return items;
}

Status take_outcomes(Watch& watch, const std::vector<GroupCopy>& sent, const std::vector<CommitOutcome>& outcomes,
                     const std::set<Uuid>& final) {
  Status result = ok();
  for (size_t i = 0; i < std::min(sent.size(), outcomes.size()); ++i) {
    if (outcomes[i] == CommitOutcome::try_again)
      result = Error{Errc::would_block, "the coordinator of group " + sent[i].group + " is not ready"};
    if (outcomes[i] == CommitOutcome::refused)
      result =
          Error{Errc::io,
                "this cluster refuses the offsets of group " + sent[i].group +
                    ": its metadata is longer than offset.metadata.max.bytes, or a group of another type has its name"};
    const auto group = watch.groups.find(sent[i].group);
    if (outcomes[i] == CommitOutcome::held_up) {
      result =
          Error{Errc::io, "group " + sent[i].group +
                              " has members here that lack its last offsets at the source; stop them for a moment"};
    }
    const bool differs = outcomes[i] == CommitOutcome::differs;
    if ((outcomes[i] > CommitOutcome::has_members && !differs) || group == watch.groups.end()) continue;
    if (differs && !final.empty()) group->second.differs = true;
    for (const GroupCopy::Item& item : sent[i].items) {
      const auto position = group->second.positions.find({item.topic, item.partition});
      if (position != group->second.positions.end())
        position->second.copied = Commit{item.offset, item.leader_epoch, item.metadata};
    }
  }
  return result;
}

// Requests to the coordinators of this cluster.
class Calls {
 public:
  explicit Calls(const metadata::TopicImage& offsets) : offsets_(offsets) {}

  void add(Step step, const std::string& group, const std::vector<GroupCopy::Item>& items) {
    const int32_t index = protocol::coordinator_partition(group, static_cast<int32_t>(offsets_.partitions.size()));
    const BrokerId broker = offsets_.partitions[static_cast<size_t>(index)].leader;
    Call*& call = open_[{broker, step}];
    if (call == nullptr || call->items >= kItemsOfCallMax) call = &calls_.emplace_back(Call{broker, step});
    call->items += items.size();
    for (size_t i = 0; i < items.size(); ++i) {
      if (i % GroupCopy::kItemsMax == 0) call->groups.push_back({group, {}});
      call->groups.back().items.push_back(items[i]);
    }
  }

  Task<Status> send(Watch& watch, const std::set<Uuid>& final) const {
    Status result = ok();
    const uint64_t final_copies = watch.final_group_copies;
    for (const Call& call : calls_) {
      if (watch.final_group_copies != final_copies || !watch.context.is_controller()) co_return Errc::conflict;
      Task<Result<std::vector<CommitOutcome>>> sent =
          watch.context.call<std::vector<CommitOutcome>>(call.broker, call.step, metadata::encode_value(call.groups));
      const Result<std::vector<CommitOutcome>> outcomes = co_await sent;
      if (call.step == Step::forget || call.step == Step::forget_shares) continue;  // The next search repeats it.
      const Status taken = outcomes ? take_outcomes(watch, call.groups, *outcomes, final) : outcomes.error();
      if (!taken) result = taken;
      if (!outcomes && outcomes.error().code == Errc::unsupported_version)
        result = Error{Errc::would_block, "share groups are copied only once all brokers have been upgraded"};
    }
    co_return result;
  }

 private:
  struct Call {
    BrokerId broker;
    Step step;
    std::vector<GroupCopy> groups{};
    size_t items = 0;
  };
  const metadata::TopicImage& offsets_;
  std::list<Call> calls_;
  std::map<std::pair<BrokerId, Step>, Call*> open_;
};

// An offset is deleted only if the mirror has copied it, and the group's coordinator at the source has since answered
// without it.
std::vector<GroupCopy::Item> deleted_items(const GroupHere& here, const GroupReading& reading) {
  std::vector<GroupCopy::Item> items;
  const auto read = reading.groups.find(here.group);
  if (read == reading.groups.end() || !read->second.is_read || !read->second.is_settled) return items;
  for (const auto& [index, position] : here.positions) {
    if (position.is_copied &&
        (read->second.is_share != here.is_share || !read->second.commits.contains({here.topic, index})))
      items.push_back({here.topic, index, position.offset, kNoLeaderEpoch, "", false});
  }
  return items;
}

Task<Status> commit_groups(Watch& watch, const GroupReading& reading, const std::vector<GroupHere>& here,
                           const Survey& survey) {
  const Context& context = watch.context;
  const metadata::ImagePointer image = context.image();
  const metadata::TopicImage* const offsets = image->find_topic(metadata::kOffsetsTopic);
  if (offsets == nullptr) {
    if (std::ranges::none_of(watch.groups, [](const auto& each) { return each.second.is_selected; })) co_return ok();
    context.create_offsets_topic();
    co_return Error{Errc::would_block, "the topic for offsets is being created"};
  }
  const auto is_checked = [&](const PartitionId& id) {
    const PartitionReport* const report = survey.find(id.first, id.second);
    return report != nullptr && report->is_checked && report->halt != Halt::diverged;
  };
  if (std::erase_if(watch.awaited_checks, is_checked) != 0) watch.looks_for_deleted_groups = true;
  Calls calls(*offsets);
  for (const GroupHere& group : here) {
    std::vector<GroupCopy::Item> items = deleted_items(group, reading);
    // A source without topic IDs may have deleted the topic with its offsets, and created it again.
    std::erase_if(items, [&](const GroupCopy::Item& item) {
      if (is_checked({item.topic, item.partition})) return false;
      watch.awaited_checks.emplace(item.topic, item.partition);
      return true;
    });
    if (!items.empty()) calls.add(group.is_share ? Step::forget_shares : Step::forget, group.group, items);
  }
  for (auto& each : watch.groups) {
    if (!each.second.is_selected) continue;
    const std::vector<GroupCopy::Item> items =
        items_of(each.second, *image, survey, reading.final, context.clock->now());
    if (!items.empty()) calls.add(each.second.is_share ? Step::commit_shares : Step::commit, each.first, items);
  }
  co_return co_await calls.send(watch, reading.final);
}

// Returns the offsets that the selected groups have in the copies.
Task<std::vector<GroupHere>> look_for_deleted_groups(Watch& watch, const Spec& spec, const GroupReading& reading) {
  std::vector<Uuid> copies;
  std::set<Uuid> yielded;
  for (const auto& each : reading.topics) {
    if (each.second->stage == Stage::copying) copies.push_back(each.second->id);
    if (each.second->told_at > Offset{0}) yielded.insert(each.second->id);
  }
  if (copies.empty() || spec.groups.is_empty()) watch.vanished_offsets.clear();
  const bool is_due = watch.looks_for_deleted_groups && watch.context.clock->now() >= watch.searches_again_at;
  if (copies.empty() || spec.groups.is_empty() || (!is_due && reading.final.empty()))
    co_return std::vector<GroupHere>();
  Result<std::vector<GroupHere>> here = co_await offsets_here(watch.context, std::move(copies));
  watch.looks_for_deleted_groups = !here;
  if (!here) {
    watch.searches_again_at = watch.context.clock->now() + kFailedSearchPause;
    co_return std::vector<GroupHere>();
  }
  watch.awaited_checks.clear();
  const auto vanished = std::exchange(watch.vanished_offsets, {});
  for (GroupHere& one : *here) {
    // A former primary's own offsets count as copied, although the new primary may never have had them.
    if (!yielded.contains(one.topic)) continue;
    std::erase_if(one.positions, [&](const auto& each) {
      return !vanished.contains({one.group, {one.topic, each.first}});
    });
    for (const auto& each : one.positions)
      watch.vanished_offsets.emplace(one.group, PartitionId{one.topic, each.first});
  }
  std::erase_if(*here, [&](const GroupHere& one) {
    return std::ranges::none_of(one.positions, [](const auto& each) { return each.second.is_copied; });
  });
  std::set<std::string, std::less<>> groups;
  for (const GroupHere& one : *here) groups.insert(one.group);
  std::vector<std::string_view> names(groups.begin(), groups.end());
  const std::set<std::string_view> selected = co_await selected_groups(watch.context, spec, std::move(names));
  std::erase_if(*here, [&](const GroupHere& one) { return !selected.contains(one.group); });
  co_return *std::move(here);
}

// A deleted topic takes its offsets with it, but its copy keeps them. So an offset counts as deleted only if the source
// still shows the topic afterwards. Unless a promotion waits, two searches must agree, because a broker can lag.
Task<std::vector<GroupHere>> confirm_deletions(Watch& watch, Source& source, const GroupReading& reading,
                                               std::vector<GroupHere> here) {
  std::erase_if(here, [&](const GroupHere& one) { return deleted_items(one, reading).empty(); });
  if (here.empty()) {
    if (!watch.looks_for_deleted_groups) watch.missing_offsets.clear();
    co_return here;
  }
  std::vector<std::string> names;
  for (const auto& each : reading.topics) names.push_back(each.second->name);
  Task<Result<SourceView>> viewing = source.view(std::move(names));
  const Result<SourceView> view = co_await viewing;
  std::set<Uuid> present;
  for (const auto& each : reading.topics) {
    if (view && view->find(each.second->name, each.second->source_id) != nullptr) present.insert(each.second->id);
  }
  const auto before = std::exchange(watch.missing_offsets, {});
  std::erase_if(here, [&](const GroupHere& one) { return !present.contains(one.topic); });
  for (GroupHere& one : here) {
    for (const GroupCopy::Item& item : deleted_items(one, reading)) {
      // A confirmed one stays in the set, because a group that has moved keeps it, and the next search finds it again.
      const auto missing = watch.missing_offsets.emplace(one.group, PartitionId{one.topic, item.partition}).first;
      if (reading.final.contains(one.topic) || before.contains(*missing)) continue;
      one.positions.erase(item.partition);
      watch.looks_for_deleted_groups = true;
    }
  }
  co_return here;
}

}  // namespace

std::optional<Commit> choose_commit(SourceGroup::Position& position, Offset limit) {
  if (position.at_source.offset <= limit) {
    position.held.reset();
    return position.at_source;
  }
  if (position.held && position.held->offset <= limit) return std::exchange(position.held, position.at_source);
  if (!position.held || position.held->offset > position.at_source.offset) position.held = position.at_source;
  // The group has read all that the copy has. Without an offset, it could skip new records after a forced promotion.
  if (!position.copied) return Commit{limit, kNoLeaderEpoch, ""};
  return std::nullopt;
}

Task<Result<std::vector<GroupHere>>> offsets_here(const Context& context, std::vector<Uuid> topics) {
  const metadata::ImagePointer image = context.image();
  std::vector<GroupHere> all;
  CO_TRY_ASSIGN(const auto coordinators, coordinators_of(*image));
  ListRequest request{std::move(topics)};
  for (const auto& each : coordinators) {
    request.coordinated = each.second;
    CO_TRY_ASSIGN(std::vector<GroupHere> some, co_await context.call<std::vector<GroupHere>>(
                                                   each.first, Step::list_offsets, metadata::encode_value(request)));
    std::ranges::move(some, std::back_inserter(all));
  }
  co_return all;
}

Result<std::map<BrokerId, uint32_t>> coordinators_of(const metadata::ClusterImage& image) {
  std::map<BrokerId, uint32_t> coordinators;
  const metadata::TopicImage* const offsets = image.find_topic(metadata::kOffsetsTopic);
  for (size_t i = 0; offsets != nullptr && i < offsets->partitions.size(); ++i)
    ++coordinators[offsets->partitions[i].leader];
  if (coordinators.contains(kNoBroker)) return Error{Errc::would_block, "some groups have no coordinator"};
  return coordinators;
}

Task<Status> follow_groups(Watch& watch, Source& source, const SourceView& view, const std::set<Uuid>& final) {
  const metadata::ImagePointer image = watch.context.image();
  GroupReading reading{.topics = {}, .final = final};
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    if (is_watched(*image, *entry, watch.context.clock->wall_ms()) &&
        view.find(entry->name, entry->source_id) != nullptr)
      reading.topics[entry->name] = entry;
  }
  if (reading.topics.empty()) {
    watch.groups.clear();
    co_return ok();
  }
  // The driver's view comes from another task, and may still have the brokers of a former address.
  if (view.bootstrap != source.access().spec.addresses) co_return Errc::conflict;
  if (!final.empty()) ++watch.final_group_copies;
  const uint64_t final_copies = watch.final_group_copies;
  const std::vector<GroupHere> here = co_await look_for_deleted_groups(watch, source.access().spec, reading);
  std::map<std::string, bool> expected;
  for (const GroupHere& group : here) expected[group.group] = group.is_share;
  co_await read_groups(watch, source, view, expected, reading);
  Task<std::vector<GroupHere>> confirming = confirm_deletions(watch, source, reading, here);
  const std::vector<GroupHere> deleted = co_await confirming;
  const SurveyPointer survey = co_await watch.survey();
  // What was read before the last offsets of a promotion must not be committed after them.
  if (watch.final_group_copies != final_copies) co_return Errc::conflict;
  if (!final.empty()) ++watch.final_group_copies;
  for (const Uuid& id : final) {
    const metadata::TopicImage* const topic = image->find_topic(id);
    const auto reports = survey->topics.find(id);
    if (topic == nullptr || reports == survey->topics.end() || reports->second.size() < topic->partitions.size())
      co_return Error{Errc::would_block, "a leader has not reported"};
  }
  // A reading that has failed halfway is still committed, so the checks of its calls are not enough.
  CO_TRY(source.check_rights());
  const metadata::ImagePointer now = watch.context.image();
  const Mirror* const mirror = find_mirror(*now, watch.name);
  if (mirror == nullptr || (mirror->is_paused && final.empty())) co_return ok();
  if (!reading.outcome && source.access().spec.tenant_prefixes) forget_if_too_many(watch);
  remember(watch, reading);
  std::erase_if(watch.groups, [&](const auto& each) { return !source.access().spec.may_see(each.first); });
  CO_TRY(co_await commit_groups(watch, reading, deleted, *survey));
  co_return source.access().spec.groups.is_empty() ? ok() : reading.outcome;
}

}  // namespace millrace::mirror
