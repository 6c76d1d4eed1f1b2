#include "broker/mirror/control/source_groups.h"

#include <algorithm>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/messages/describe_groups.h"
#include "broker/protocol/messages/describe_share_group_offsets.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/list_groups.h"
#include "broker/protocol/messages/list_transactions.h"
#include "broker/protocol/messages/offset_fetch.h"

namespace millrace::mirror {
namespace {

using protocol::ErrorCode;
using GroupIds = std::span<const std::string>;

constexpr size_t kGroupsAtOnce = 100, kGroupsMax = 100'000;
constexpr int16_t kFetchOfOneGroup = 7, kOffsetsByName = 9;

bool has_room(GroupReading& reading, size_t text_bytes) {
  constexpr size_t kEntryBytes = 200;
  reading.bytes_left -= std::min(reading.bytes_left, kEntryBytes + text_bytes);
  if (reading.bytes_left == 0)
    reading.outcome = Error{Errc::io, "the groups of a tenant's mirror can take at most 32 MiB"};
  return reading.bytes_left > 0;
}

// Returns null unless the answer has the group's offsets.
ReadGroup* take_group(GroupReading& reading, const std::string& name, int16_t error) {
  const auto group = reading.groups.find(name);
  if (group == reading.groups.end()) return nullptr;
  const Status read = code_of(error) == ErrorCode::group_id_not_found ? ok() : check_code(error, "group " + name);
  if (!read && group->second.is_selected) reading.outcome = read;
  if (!read) return nullptr;
  group->second.is_read = true;
  return &group->second;
}

// Returns whether the answer has the partition's offset.
bool is_settled(GroupReading& reading, ReadGroup& group, const std::string& name, const Uuid& topic, int16_t error) {
  if (error == 0) return true;
  group.is_settled = false;
  if (group.is_selected && reading.final.contains(topic))
    reading.outcome = check_code(error, "the offsets of group " + name + " are not settled");
  return false;
}

template <class Topics>
void take_offsets(GroupReading& reading, const std::string& name, int16_t error, const Topics& topics) {
  ReadGroup* const group = take_group(reading, name, error);
  for (const auto& topic : topics) {
    const auto entry = reading.topics.find(topic.name);
    if (group == nullptr || entry == reading.topics.end()) continue;
    for (const auto& one : topic.partitions) {
      if (!is_settled(reading, *group, name, entry->second->id, one.error_code) || one.committed_offset < 0) continue;
      group->is_read = has_room(reading, one.metadata ? one.metadata->size() : 0);
      if (!group->is_read) return;
      group->commits[{entry->second->id, PartitionIndex{one.partition_index}}] = {
          Offset{one.committed_offset}, LeaderEpoch{one.committed_leader_epoch}, one.metadata.value_or("")};
    }
  }
}

Task<Status> read_offsets(Source& source, BrokerId broker, GroupIds names, GroupReading& reading) {
  for (size_t at = 0; at < names.size() && reading.bytes_left > 0;) {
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

void take_share_offsets(GroupReading& reading, const protocol::DescribeShareGroupOffsetsResponse& response) {
  for (const auto& told : response.groups) {
    ReadGroup* const group = take_group(reading, told.group_id, told.error_code);
    for (const auto& topic : told.topics) {
      const auto entry = reading.topics.find(topic.topic_name);
      if (group == nullptr || entry == reading.topics.end()) continue;
      for (const auto& one : topic.partitions) {
        const PartitionId id{entry->second->id, PartitionIndex{one.partition_index}};
        if (!is_settled(reading, *group, told.group_id, id.first, one.error_code) || one.start_offset < 0) continue;
        group->is_read = has_room(reading, 0);
        if (!group->is_read) return;
        group->commits[id] = {Offset{one.start_offset}, kNoLeaderEpoch, ""};
        if (one.lag >= 0) group->lags[id] = one.lag;
      }
    }
  }
}

Task<Status> read_share_offsets(Source& source, BrokerId broker, GroupIds names, GroupReading& reading) {
  for (size_t at = 0; at < names.size() && reading.bytes_left > 0;) {
    protocol::DescribeShareGroupOffsetsRequest request;
    while (at < names.size() && request.groups.size() < kGroupsAtOnce) {
      request.groups.emplace_back().group_id = names[at++];
      request.groups.back().topics.reset();
    }
    CO_TRY_ASSIGN(const protocol::DescribeShareGroupOffsetsResponse response, co_await source.call(broker, request));
    take_share_offsets(reading, response);
  }
  co_return ok();
}

struct Asked {
  std::vector<std::string> consumers, shares;
};

Task<Status> read_offsets(Source& source, BrokerId broker, const Asked& asked, GroupReading& reading) {
  CO_TRY(co_await read_offsets(source, broker, asked.consumers, reading));
  co_return co_await read_share_offsets(source, broker, asked.shares, reading);
}

Task<Status> read_groups_of(const Context& context, Source& source, BrokerId broker, GroupReading& reading) {
  const Spec& spec = source.access().spec;
  const protocol::ListGroupsRequest listing;
  CO_TRY_ASSIGN(const protocol::ListGroupsResponse listed, co_await source.call(broker, listing));
  CO_TRY(check_code(listed.error_code, "listing the groups"));
  std::vector<std::string_view> names;
  for (const auto& group : listed.groups) names.emplace_back(group.group_id);
  const std::set<std::string_view> selected = co_await selected_groups(context, spec, std::move(names));
  Asked asked;
  for (const auto& group : listed.groups) {
    const bool has_members = !group.group_state.empty() && group.group_state != "Empty" && group.group_state != "Dead";
    const bool is_selected = selected.contains(group.group_id), is_share = group.protocol_type == "share";
    if (group.protocol_type == "connect" || !(is_selected || (has_members && spec.may_see(group.group_id)))) continue;
    if (reading.groups.size() == kGroupsMax) co_return Error{Errc::io, "the source has more than 100,000 groups"};
    if (!has_room(reading, 2 * group.group_id.size())) co_return reading.outcome;
    reading.groups[group.group_id] = {.is_share = is_share, .has_members = has_members, .is_selected = is_selected};
    (is_share ? asked.shares : asked.consumers).push_back(group.group_id);
  }
  co_return co_await read_offsets(source, broker, asked, reading);
}

// No broker lists the groups of a coordinator that is down. The source may hide its topic of offsets, so this also asks
// for some of the groups that have disappeared.
Task<Status> check_coordinators(const Watch& watch, Source& source, const SourceView& view,
                                const GroupReading& reading) {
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

}  // namespace

Task<Done> read_groups(const Watch& watch, Source& source, const SourceView& view,
                       const std::map<std::string, bool>& expected, GroupReading& reading) {
  source.set_brokers(view.brokers);
  if (source.access().spec.tenant_prefixes) reading.bytes_left = kGroupBytesOfTenantMax;
  for (const auto& broker : view.brokers) {
    const Status read = co_await read_groups_of(watch.context, source, broker.first, reading);
    if (!read) reading.outcome = read;
  }
  if (reading.outcome) reading.outcome = co_await check_coordinators(watch, source, view, reading);
  if (!reading.outcome) co_return {};
  Asked missing;
  for (const auto& each : expected) {
    if (reading.groups.try_emplace(each.first, ReadGroup{.is_share = each.second}).second)
      (each.second ? missing.shares : missing.consumers).push_back(each.first);
  }
  // Only its coordinator answers for a group.
  for (const auto& broker : view.brokers) {
    const Status read = co_await read_offsets(source, broker.first, missing, reading);
    if (!read) break;
  }
  co_return {};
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
