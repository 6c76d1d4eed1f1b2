#include "broker/groups/state/consumer_group.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/groups/state/partition_lists.h"

namespace millrace::coordinator {
namespace {

template <class Part>
const Part& or_empty(const std::shared_ptr<const Part>& part) {
  static const Part kEmpty{};
  return part ? *part : kEmpty;
}

template <class Key>
void add_to(SharedMap<Key, int>& counts, const Key& key, int by) {
  const int* before = counts.find(key);
  const int count = (before != nullptr ? *before : 0) + by;
  if (count == 0) return counts.erase(key);
  counts.put(key, count);
}

}  // namespace

Partitions partitions_of(const Holding::Since& held) {
  Partitions partitions;
  partitions.reserve(held.size());
  for (const auto& [partition, since] : held) partitions.push_back(partition);
  return partitions;
}

Partitions Holding::owned() const {
  Since all = assigned;
  all.insert(revoking.begin(), revoking.end());
  return partitions_of(all);
}

const Profile& ConsumerMember::profile() const { return or_empty(stored_profile); }
const Partitions& ConsumerMember::target() const { return or_empty(stored_target); }
const Holding& ConsumerMember::holding() const { return or_empty(stored_holding); }

ConsumerMember ConsumerGroup::copy_of(const std::string& id) const {
  const ConsumerMember* member = find(id);
  return member != nullptr ? *member : ConsumerMember{.id = id};
}

void ConsumerGroup::store(ConsumerMember member) {
  if (!member.stored_profile && !member.stored_target && !member.stored_holding) return members_.erase(member.id);
  std::string id = member.id;
  members_.put(std::move(id), std::make_shared<const ConsumerMember>(std::move(member)));
}

void ConsumerGroup::count(const Profile& profile, int by) {
  for (const std::string& topic : profile.topics) add_to(topic_users_, topic, by);
  if (!profile.pattern.empty()) add_to(pattern_users_, profile.pattern, by);
  if (profile.assignor) add_to(assignor_votes_, *profile.assignor, by);
  if (profile.classic) classic_members_ += static_cast<size_t>(by);
}

void ConsumerGroup::count(const Holding& holding, int by) {
  for (const auto& [partition, since] : holding.assigned) add_to(owners_, partition, by);
  for (const auto& [partition, since] : holding.revoking) add_to(owners_, partition, by);
}

void ConsumerGroup::set_profile(const std::string& id, std::shared_ptr<const Profile> profile) {
  ConsumerMember member = copy_of(id);
  count(or_empty(profile), 1);
  count(member.profile(), -1);
  // The successor of a static member may have taken the instance id already.
  const ConsumerMember* instance = find_instance(member.profile().instance_id);
  if (instance != nullptr && instance->id == id) instances_.erase(*member.profile().instance_id);
  if (profile && profile->instance_id) instances_.put(*profile->instance_id, id);
  member.stored_profile = std::move(profile);
  store(std::move(member));
}

void ConsumerGroup::set_target(const std::string& id, std::shared_ptr<const Partitions> target) {
  ConsumerMember member = copy_of(id);
  member.stored_target = std::move(target);
  store(std::move(member));
}

void ConsumerGroup::set_holding(const std::string& id, std::shared_ptr<const Holding> holding) {
  ConsumerMember member = copy_of(id);
  count(or_empty(holding), 1);
  count(member.holding(), -1);
  member.stored_holding = std::move(holding);
  store(std::move(member));
}

const ConsumerMember* ConsumerGroup::find(std::string_view id) const {
  const auto* found = members_.find(id);
  return found == nullptr ? nullptr : found->get();
}

const ConsumerMember* ConsumerGroup::find_instance(const std::optional<std::string>& instance_id) const {
  const std::string* id = instance_id ? instances_.find(*instance_id) : nullptr;
  return id == nullptr ? nullptr : find(*id);
}

GroupErrc ConsumerGroup::check_member(std::string_view id, const std::optional<std::string>& instance_id) const {
  const ConsumerMember* member = instance_id ? find_instance(instance_id) : find(id);
  if (member == nullptr) return GroupErrc::unknown_member_id;
  return member->id == id ? GroupErrc::none : GroupErrc::fenced_instance_id;
}

bool ConsumerGroup::has_records() const {
  return version != Version() || assigned != Assigned() || !members_.empty() || !matches.empty();
}

TopicNames ConsumerGroup::subscribed_topics() const {
  TopicNames topics;
  for (const auto& [topic, users] : topic_users_) topics.push_back(topic);
  for (const auto& [pattern, found] : matches) topics.insert(topics.end(), found->topics.begin(), found->topics.end());
  return sorted_set(std::move(topics));
}

TopicNames ConsumerGroup::topics_of(const Profile& profile) const {
  const auto* found = matches.find(profile.pattern);
  if (found == nullptr) return profile.topics;
  TopicNames topics;
  std::set_union(profile.topics.begin(), profile.topics.end(), (*found)->topics.begin(), (*found)->topics.end(),
                 std::back_inserter(topics));
  return topics;
}

bool ConsumerGroup::subscribes(const Profile& profile, const std::string& topic) const {
  if (std::binary_search(profile.topics.begin(), profile.topics.end(), topic)) return true;
  const auto* found = matches.find(profile.pattern);
  return found != nullptr && std::binary_search((*found)->topics.begin(), (*found)->topics.end(), topic);
}

Assignor ConsumerGroup::assignor(const ConsumerConfig& config) const {
  const auto votes = [&](Assignor candidate) {
    const int* found = assignor_votes_.find(to_string(candidate));
    return found != nullptr ? *found : 0;
  };
  return *std::max_element(config.assignors.begin(), config.assignors.end(),
                           [&](Assignor a, Assignor b) { return votes(a) < votes(b); });
}

std::string_view ConsumerGroup::state() const {
  if (members_.empty()) return "Empty";
  if (version.epoch > assigned.epoch) return "Assigning";
  const bool is_stable = std::all_of(members_.begin(), members_.end(), [&](const auto& member) {
    const Holding& holding = member.second->holding();
    return holding.epoch == assigned.epoch && holding.revoking.empty() && !holding.waits;
  });
  return is_stable ? "Stable" : "Reconciling";
}

void ConsumerTimers::give_id(const std::string& member, TimePoint until, TimePoint now) {
  if (given.size() > 2 * given_after_pruning) {
    for (const auto before = given; const auto& [id, expiry] : before) {
      if (expiry <= now) given.erase(id);
    }
    given_after_pruning = given.size();
  }
  given.put(member, until);
}

void ConsumerTimers::set(const std::string& member, Deadlines deadlines) {
  members.put(member, deadlines);
  if (!next_look || deadlines.first() < *next_look) next_look = deadlines.first();
}

void ConsumerTimers::hear(const ConsumerMember& member, const ConsumerTimes& times, TimePoint now) {
  const auto& classic = member.profile().classic;
  const auto session = classic ? std::chrono::milliseconds(classic->session_timeout_ms) : times.session_timeout;
  const Deadlines* before = members.find(member.id);
  set(member.id, {now + session, before != nullptr ? before->step : std::nullopt});
}

void ConsumerTimers::begin_step(const ConsumerMember& member, TimePoint now) {
  const Deadlines* before = members.find(member.id);
  ENSURE(before != nullptr);
  set(member.id, {before->session, now + std::chrono::milliseconds(member.profile().rebalance_timeout_ms)});
}

void ConsumerTimers::end_step(const ConsumerMember& member) {
  const Deadlines* before = members.find(member.id);
  ENSURE(before != nullptr);
  set(member.id, {before->session, std::nullopt});
}

void ConsumerTimers::start(const ConsumerGroup& group, const ConsumerTimes& times, TimePoint now) {
  for (const auto& [id, member] : group.members()) {
    hear(*member, times, now);
    if (!member->holding().revoking.empty()) begin_step(*member, now);
  }
}

}  // namespace millrace::coordinator
