#include "broker/groups/state/group.h"

#include <algorithm>
#include <set>

#include "broker/base/ensure.h"
#include "broker/groups/coordinator_config.h"
#include "broker/protocol/messages/consumer_protocol.h"
#include "broker/protocol/reader.h"

namespace millrace::coordinator {

std::string_view to_string(GroupPhase phase) {
  switch (phase) {
    case GroupPhase::empty:
      return "Empty";
    case GroupPhase::preparing_rebalance:
      return "PreparingRebalance";
    case GroupPhase::completing_rebalance:
      return "CompletingRebalance";
    case GroupPhase::stable:
      return "Stable";
  }
  return kDeadPhase;
}

const Bytes* Member::metadata(std::string_view protocol) const {
  for (const JoinProtocol& candidate : protocols) {
    if (candidate.name == protocol) return &candidate.metadata;
  }
  return nullptr;
}

std::optional<TimePoint> Member::deadline() const {
  if (sync != 0) return std::nullopt;
  if (join != 0) return is_new ? std::optional(heard + kNewMemberJoinMax) : std::nullopt;
  return heard + std::chrono::milliseconds(session_timeout_ms);
}

const Member* Group::find(std::string_view member_id) const {
  const MemberPointer* found = members.find(member_id);
  return found == nullptr ? nullptr : found->get();
}

Member& Group::own(std::string_view member_id) {
  const Member* found = find(member_id);
  ENSURE(found != nullptr);
  auto copy = std::make_shared<Member>(*found);
  Member& member = *copy;
  members.put(std::string(member_id), std::move(copy));
  return member;
}

Member& Group::edit(std::string_view member_id) {
  edited_.emplace_back(member_id);
  return own(member_id);
}

Member& Group::add(std::shared_ptr<Member> added) {
  Member& member = *added;
  ENSURE(find(member.id) == nullptr);
  edited_.push_back(member.id);
  joining_ += member.join != 0;
  count_protocols(member, 1);
  members.put(member.id, std::move(added));
  return member;
}

void Group::erase(std::string_view member_id) {
  const Member* member = find(member_id);
  if (member == nullptr) return;
  joining_ -= member->join != 0;
  count_protocols(*member, -1);
  members.erase(member_id);
}

void Group::hear(std::string_view member_id, TimePoint at) {
  if (find(member_id) != nullptr) own(member_id).heard = at;
}

void Group::start(TimePoint now) {
  std::vector<std::string> ids;
  for (const auto& [name, member] : members) ids.push_back(name);
  for (const std::string& member : ids) hear(member, now);
  if (!leader && !ids.empty()) {
    leader = ids.front();
    protocol.reset();  // each member was told its own first protocol, and may name that in a SyncGroup
    phase = GroupPhase::preparing_rebalance;
    join_deadline = now + rebalance_timeout();
  }
  look_at_all();
}

void Group::set_protocols(Member& member, std::vector<JoinProtocol> protocols) {
  count_protocols(member, -1);
  member.protocols = std::move(protocols);
  count_protocols(member, 1);
}

ReplyToken Group::set_join(Member& member, ReplyToken token) {
  joining_ += token != 0;
  joining_ -= member.join != 0;
  return std::exchange(member.join, token);
}

void Group::count_protocols(const Member& member, int by) {
  for (auto at = member.protocols.begin(); at != member.protocols.end(); ++at) {
    const bool is_repeated = std::any_of(member.protocols.begin(), at,
                                         [&](const JoinProtocol& earlier) { return earlier.name == at->name; });
    if (is_repeated) continue;
    const auto supporters = supporters_.try_emplace(at->name).first;
    supporters->second += static_cast<size_t>(by);
    if (supporters->second == 0) supporters_.erase(supporters);
  }
}

GroupErrc Group::check_member(std::string_view member_id, const std::optional<std::string>& instance_id) const {
  if (instance_id) {
    const std::string* member = instances.find(*instance_id);
    if (member == nullptr) return GroupErrc::unknown_member_id;
    return *member == member_id ? GroupErrc::none : GroupErrc::fenced_instance_id;
  }
  return find(member_id) != nullptr ? GroupErrc::none : GroupErrc::unknown_member_id;
}

bool Group::supports(std::string_view type, const std::vector<JoinProtocol>& protocols) const {
  if (type.empty() || protocols.empty()) return false;
  if (members.empty()) return true;
  if (protocol_type != type) return false;
  return std::any_of(protocols.begin(), protocols.end(), [&](const JoinProtocol& candidate) {
    const auto found = supporters_.find(candidate.name);
    return found != supporters_.end() && found->second == members.size();
  });
}

std::string Group::vote() const {
  ENSURE(!members.empty());
  const Member* first = leader ? find(*leader) : nullptr;
  if (first == nullptr) first = members.begin()->second.get();
  std::vector<std::pair<std::string_view, size_t>> votes;  // in the leader's order of preference
  for (const JoinProtocol& candidate : first->protocols) {
    if (std::all_of(members.begin(), members.end(),
                    [&](const auto& member) { return member.second->metadata(candidate.name) != nullptr; })) {
      votes.emplace_back(candidate.name, 0);
    }
  }
  ENSURE(!votes.empty());  // joins that leave no common protocol are refused
  for (const auto& [name, member] : members) {
    for (const JoinProtocol& preferred : member->protocols) {
      auto vote = std::find_if(votes.begin(), votes.end(), [&](const auto& v) { return v.first == preferred.name; });
      if (vote == votes.end()) continue;
      ++vote->second;
      break;
    }
  }
  return std::string(std::max_element(votes.begin(), votes.end(), [](const auto& a, const auto& b) {
                       return a.second < b.second;
                     })->first);
}

bool Group::all_joined() const { return pending.empty() && joining_ == members.size(); }

Duration Group::rebalance_timeout() const {
  int32_t longest = 0;
  for (const auto& [name, member] : members) longest = std::max(longest, member->rebalance_timeout_ms);
  return std::chrono::milliseconds(longest);
}

void Group::consider(std::optional<TimePoint> deadline) {
  if (deadline && (!next_look_ || *deadline < *next_look_)) next_look_ = deadline;
}

std::optional<TimePoint> Group::next_look() {
  consider(join_deadline);
  consider(sync_deadline);
  for (const std::string& edited : std::exchange(edited_, {})) {
    if (const Member* member = find(edited)) consider(member->deadline());
  }
  return next_look_;
}

void Group::look_at_all() {
  next_look_.reset();
  edited_.clear();
  for (const auto& [name, until] : pending) consider(until);
  for (const auto& [name, member] : members) consider(member->deadline());
}

void Group::give_id(const std::string& member_id, TimePoint until) {
  pending.put(member_id, until);
  consider(until);
}

std::optional<std::vector<std::string>> Group::subscribed_topics() const {
  if (phase != GroupPhase::stable || protocol_type != "consumer" || !protocol) return std::nullopt;
  std::set<std::string> topics;
  for (const auto& [name, member] : members) {
    const Bytes* metadata = member->metadata(*protocol);
    if (metadata == nullptr) return std::nullopt;
    // An int16 version comes first. Later versions only added fields after the topics, so version 0 can read them all.
    protocol::Reader reader(*metadata);
    reader.int16();
    protocol::ConsumerProtocolSubscription subscription;
    subscription.read(reader, 0);
    if (!reader.ok()) return std::nullopt;
    topics.insert(subscription.topics.begin(), subscription.topics.end());
  }
  return std::vector<std::string>(topics.begin(), topics.end());
}

}  // namespace millrace::coordinator
