// Copies the committed offsets of the source's groups, and finds the applications that still use the source.
#include <algorithm>
#include <list>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/hash.h"
#include "broker/protocol/messages/describe_groups.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/list_groups.h"
#include "broker/protocol/messages/list_transactions.h"
#include "broker/protocol/messages/offset_fetch.h"

namespace millrace::mirror {
namespace {

using Commit = SourceGroup::Commit;
using protocol::ErrorCode;

constexpr size_t kGroupsAtOnce = 100, kGroupsMax = 100'000, kItemsOfCallMax = 20'000;
constexpr int16_t kFetchOfOneGroup = 7, kOffsetsByName = 9;

struct ReadGroup {
  bool has_members = false;
  bool is_selected = false;  // Other groups are read only for the status, so their errors do not count.
  bool is_read = false;
  std::map<PartitionId, Commit> commits{};
};

// One reading of all groups.
struct Reading {
  std::map<std::string_view, const MirroredTopic*> topics;  // whose offsets count, by name
  const std::set<Uuid>& final;
  std::map<std::string, ReadGroup> groups{};
  Status outcome = ok();
};

template <class Topics>
void take_offsets(Reading& reading, const std::string& name, int16_t error, const Topics& topics) {
  const auto group = reading.groups.find(name);
  if (group == reading.groups.end()) return;
  if (const Status read = check_code(error, "group " + name); !read) {
    if (group->second.is_selected && code_of(error) != ErrorCode::group_id_not_found) reading.outcome = read;
    return;
  }
  group->second.is_read = true;
  for (const auto& topic : topics) {
    const auto entry = reading.topics.find(topic.name);
    for (size_t i = 0; entry != reading.topics.end() && i < topic.partitions.size(); ++i) {
      const auto& one = topic.partitions[i];
      if (one.error_code != 0 && group->second.is_selected && reading.final.contains(entry->second->id))
        reading.outcome = check_code(one.error_code, "the offsets of group " + name + " are not settled");
      if (one.error_code != 0 || one.committed_offset < 0) continue;
      group->second.commits[{entry->second->id, PartitionIndex{one.partition_index}}] = {
          Offset{one.committed_offset}, LeaderEpoch{one.committed_leader_epoch}, one.metadata.value_or("")};
    }
  }
}

Task<Status> read_groups_of(Source& source, BrokerId broker, Reading& reading) {
  const Spec& spec = source.access().spec;
  const protocol::ListGroupsRequest listing;
  CO_TRY_ASSIGN(const protocol::ListGroupsResponse listed, co_await source.call(broker, listing));
  CO_TRY(check_code(listed.error_code, "listing the groups"));
  std::vector<std::string> names;
  for (const auto& group : listed.groups) {
    const bool has_members = !group.group_state.empty() && group.group_state != "Empty" && group.group_state != "Dead";
    const bool has_offsets = group.protocol_type != "share" && group.protocol_type != "connect";
    if (!has_offsets || !(spec.has_group(group.group_id) || (has_members && spec.may_see(group.group_id)))) continue;
    if (reading.groups.size() == kGroupsMax) co_return Error{Errc::io, "the source has more than 100,000 groups"};
    reading.groups[group.group_id].has_members = has_members;
    reading.groups[group.group_id].is_selected = spec.has_group(group.group_id);
    names.push_back(group.group_id);
  }
  for (size_t at = 0; at < names.size();) {
    CO_TRY_ASSIGN(kafka_client::AsyncConnection* const connection, co_await source.connect(broker));
    CO_TRY_ASSIGN(const int16_t version,
                  connection->codec().version_for(protocol::ApiKey::offset_fetch, {2, kOffsetsByName}));
    protocol::OffsetFetchRequest request;
    request.topics.reset();
    request.require_stable = !reading.final.empty() && version >= kFetchOfOneGroup;
    if (version <= kFetchOfOneGroup) request.group_id = names[at++];
    while (version > kFetchOfOneGroup && at < names.size() && request.groups.size() < kGroupsAtOnce) {
      request.groups.emplace_back().group_id = names[at++];
      request.groups.back().topics.reset();
    }
    CO_TRY_ASSIGN(const protocol::OffsetFetchResponse response, co_await connection->call(request, version));
    if (version <= kFetchOfOneGroup) take_offsets(reading, request.group_id, response.error_code, response.topics);
    for (const auto& group : response.groups) take_offsets(reading, group.group_id, group.error_code, group.topics);
  }
  co_return ok();
}

// No broker lists the groups of a coordinator that is down. The source may hide its topic of offsets, so this also asks
// for some of the groups that have disappeared.
Task<Status> check_coordinators(const Watch& watch, Source& source, const SourceView& view, const Reading& reading) {
  constexpr size_t kAskedMax = 10;
  constexpr int16_t kOfOneKey = 3;
  const Error down{Errc::io, "a group coordinator of the source is down"};
  if (const SourceTopic* const offsets = view.find(std::string(metadata::kOffsetsTopic), Uuid())) {
    for (const SourceTopic::Partition& partition : offsets->partitions) {
      if (!view.brokers.contains(partition.leader)) co_return down;
    }
  }
  std::vector<protocol::FindCoordinatorRequest> requests;
  for (const auto& each : watch.groups) {
    if (!reading.groups.contains(each.first) && requests.size() < kAskedMax) requests.emplace_back().key = each.first;
  }
  for (const protocol::FindCoordinatorRequest& request : requests) {
    CO_TRY_ASSIGN(const auto response, co_await source.call(Source::kAnyBroker, request, kOfOneKey));
    if (code_of(response.error_code) == ErrorCode::coordinator_not_available) co_return down;
  }
  co_return ok();
}

void remember(Watch& watch, Reading& reading) {
  // A group that was not listed may have a coordinator that has not answered.
  if (reading.outcome)
    std::erase_if(watch.groups, [&](const auto& each) { return !reading.groups.contains(each.first); });
  for (auto& [name, read] : reading.groups) {
    if (!read.is_read) continue;
    const bool is_known = watch.groups.contains(name);
    SourceGroup& group = watch.groups[name];
    group.has_members = read.has_members;
    std::erase_if(group.positions,
                  [&commits = read.commits](const auto& each) { return !commits.contains(each.first); });
    for (auto& [id, commit] : read.commits) {
      const auto [position, is_new] = group.positions.try_emplace(id, SourceGroup::Position{commit});
      if (is_known && !is_new && position->second.at_source != commit) group.changed_at = watch.context.clock->now();
      position->second.at_source = std::move(commit);
    }
    if (group.positions.empty()) watch.groups.erase(name);
  }
}

// Returns the commit that this cluster can have now.
std::optional<Commit> choose(SourceGroup::Position& position, Offset limit) {
  if (position.at_source.offset <= limit) {
    position.held.reset();
    return position.at_source;
  }
  if (position.held && position.held->offset <= limit) return std::exchange(position.held, position.at_source);
  if (!position.held || position.held->offset > position.at_source.offset) position.held = position.at_source;
  return std::nullopt;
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
        choose(position, is_final && position.at_source.offset > report->source_end ? Offset{INT64_MAX} : limit);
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
          Error{Errc::io, "this cluster refuses the offsets of group " + sent[i].group +
                              ": its metadata is longer than offset.metadata.max.bytes, or a share group has its name"};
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

Task<Status> commit_groups(Watch& watch, const Spec& spec, const Survey& survey, const std::set<Uuid>& final) {
  struct Call {
    BrokerId broker;
    std::vector<GroupCopy> groups{};
    size_t items = 0;
  };
  const Context& context = watch.context;
  const metadata::ImagePointer image = context.image();
  const metadata::TopicImage* const offsets = image->find_topic(metadata::kOffsetsTopic);
  std::list<Call> calls;
  std::map<BrokerId, Call*> open;
  for (auto& each : watch.groups) {
    if (!spec.has_group(each.first)) continue;
    const std::vector<GroupCopy::Item> items = items_of(each.second, *image, survey, final, context.clock->now());
    if (items.empty()) continue;
    if (offsets == nullptr) {
      context.create_offsets_topic();
      co_return Error{Errc::would_block, "the topic for offsets is being created"};
    }
    const int32_t index = protocol::coordinator_partition(each.first, static_cast<int32_t>(offsets->partitions.size()));
    const BrokerId broker = offsets->partitions[static_cast<size_t>(index)].leader;
    Call*& call = open[broker];
    if (call == nullptr || call->items >= kItemsOfCallMax) call = &calls.emplace_back(Call{broker});
    call->items += items.size();
    for (size_t i = 0; i < items.size(); ++i) {
      if (i % GroupCopy::kItemsMax == 0) call->groups.push_back({each.first, {}});
      call->groups.back().items.push_back(items[i]);
    }
  }
  Status result = ok();
  const uint64_t final_copies = watch.final_group_copies;
  for (const Call& call : calls) {
    if (watch.final_group_copies != final_copies || !context.is_controller()) co_return Errc::conflict;
    Task<Result<std::vector<CommitOutcome>>> sent =
        context.call<std::vector<CommitOutcome>>(call.broker, Step::commit, metadata::encode_value(call.groups));
    const Result<std::vector<CommitOutcome>> outcomes = co_await sent;
    const Status taken = outcomes ? take_outcomes(watch, call.groups, *outcomes, final) : outcomes.error();
    if (!taken) result = taken;
  }
  co_return result;
}

}  // namespace

Task<Status> follow_groups(Watch& watch, Source& source, const SourceView& view, const std::set<Uuid>& final) {
  const metadata::ImagePointer image = watch.context.image();
  Reading reading{.topics = {}, .final = final};
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    if (is_watched(*image, *entry, watch.context.clock->wall_ms()) &&
        view.find(entry->name, entry->source_id) != nullptr)
      reading.topics[entry->name] = entry;
  }
  if (reading.topics.empty()) {
    watch.groups.clear();
    co_return ok();
  }
  if (!final.empty()) ++watch.final_group_copies;
  const uint64_t final_copies = watch.final_group_copies;
  source.set_brokers(view.brokers);
  for (const auto& broker : view.brokers) {
    const Status read = co_await read_groups_of(source, broker.first, reading);
    if (!read) reading.outcome = read;
  }
  if (reading.outcome) reading.outcome = co_await check_coordinators(watch, source, view, reading);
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
  remember(watch, reading);
  CO_TRY(co_await commit_groups(watch, source.access().spec, *survey, final));
  co_return source.access().spec.groups.is_empty() ? ok() : reading.outcome;
}

Task<Done> name_applications(Watch& watch, Source& source, const SourceView& view) {
  constexpr size_t kNamedMax = 200, kClientsMax = 10, kTextMax = 200;
  protocol::ListTransactionsRequest producers;
  std::set<int64_t> ids;
  for (const auto& topic : watch.last_survey->topics) {
    for (const auto& partition : topic.second) {
      for (const ProducerId id : partition.second.producers) ids.insert(id.value());
      ids.insert(partition.second.open_producer.value());
    }
  }
  ids.erase(kNoProducerId.value());
  producers.producer_id_filters.assign(ids.begin(), ids.end());
  protocol::DescribeGroupsRequest groups;
  for (const auto& each : watch.groups) {
    if (each.second.has_members && groups.groups.size() < kNamedMax) groups.groups.push_back(each.first);
  }
  std::erase_if(watch.transactional_ids, [&](const auto& each) { return !ids.contains(each.first.value()); });
  source.set_brokers(view.brokers);
  for (const auto& broker : view.brokers) {
    if (!ids.empty()) {
      const Result<protocol::ListTransactionsResponse> listed = co_await source.call(broker.first, producers);
      for (size_t i = 0; listed && i < listed->transaction_states.size(); ++i) {
        const auto& one = listed->transaction_states[i];
        if (ids.contains(one.producer_id))
          watch.transactional_ids[ProducerId{one.producer_id}] = one.transactional_id.substr(0, kTextMax);
      }
    }
    if (groups.groups.empty()) continue;
    // A broker answers only for the classic groups that it coordinates.
    const Result<protocol::DescribeGroupsResponse> described = co_await source.call(broker.first, groups);
    for (size_t i = 0; described && i < described->groups.size(); ++i) {
      const auto group = watch.groups.find(described->groups[i].group_id);
      if (described->groups[i].error_code != 0 || group == watch.groups.end()) continue;
      std::set<std::string> clients;
      for (const auto& member : described->groups[i].members) {
        if (clients.size() < kClientsMax)
          clients.insert(printable(
              (member.client_id + " at " + std::string(trim_start(member.client_host, "/"))).substr(0, kTextMax)));
      }
      group->second.clients.assign(clients.begin(), clients.end());
    }
  }
  co_return {};
}

}  // namespace millrace::mirror
