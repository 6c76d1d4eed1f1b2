#include "operator/connect/run/groups.h"

#include <utility>

#include "operator/connect/kafka/permissions.h"

namespace millrace::kafka_connect {

GroupState::GroupState(const ConnectOptions& options, const controller::Services& services, const kube::Object& connect)
    : uid(connect.uid()),
      sender(services.clock, options.sends_on_threads,
             [&services, key = connect.key()] { services.enqueue(key, kCombineTime); }),
      workers(options.settings),
      poller(options.dial, stop),
      read_kafka(options.make_kafka_reader()) {
  next.observed.has_several_autoscalers = true;  // unless the operator may look
}

std::shared_ptr<GroupState> Groups::state_of(const controller::Services& services, const kube::Object& connect) {
  const kube::ObjectKey key = connect.key();
  if (const Entry entry = find(key); entry.state && entry.state->uid == connect.uid()) return entry.state;
  erase(key);
  const MutexLock lock(mutex_);
  // Groups that have run before may exceed the limit, so that a restart of the operator stops none of them.
  const size_t limit = connect.has({"status", "groupId"}) ? 2 * kGroupsMax : kGroupsMax;
  if (is_stopped_ || entries_.size() >= limit) return nullptr;
  return entries_[key].state = std::make_shared<GroupState>(options_, services, connect);
}

Groups::Entry Groups::find(const kube::ObjectKey& connect) const {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(connect);
  return found == entries_.end() ? Entry() : found->second;
}

void Groups::publish(const kube::ObjectKey& connect, GroupSnapshot snapshot) {
  const MutexLock lock(mutex_);
  if (const auto found = entries_.find(connect); found != entries_.end())
    found->second.snapshot = std::make_shared<const GroupSnapshot>(std::move(snapshot));
}

void Groups::erase(const kube::ObjectKey& connect) {
  const Entry entry = find(connect);  // Its end waits for threads, so that must not happen under the mutex.
  if (entry.state) entry.state->stop.set();
  const MutexLock lock(mutex_);
  entries_.erase(connect);
}

void Groups::stop() {
  std::map<kube::ObjectKey, Entry> all;
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  all.swap(entries_);
  for (const auto& [key, entry] : all) entry.state->stop.set();
}

std::optional<kube::ObjectKey> Groups::other_user(const controller::Services& services, const api::KafkaConnector& sink,
                                                  const kube::ObjectKey& cluster, const std::string& consumer_group) {
  constexpr std::chrono::seconds kReservationTime{30};
  const kube::ObjectKey own = sink.object.key();
  std::optional<api::KafkaCluster> spec;
  if (const std::optional<kube::Object> object = services.cache.get(cluster)) {
    if (Result<api::KafkaCluster> read = api::KafkaCluster::from(*object)) spec = *std::move(read);
  }
  // Without the cluster's rules every sink counts, so that no offsets in use are deleted.
  const auto holds = [&](const kube::ObjectKey& user, GroupClaim claim) {
    return !spec || holds_consumer_group(*spec, user.name_space, consumer_group, claim);
  };
  const auto is_rival = [&](const kube::ObjectKey& user, GroupClaim claim) {
    return user.name_space == own.name_space || holds(user, claim);
  };
  const MutexLock lock(mutex_);
  for (const kube::ObjectKey& connect : services.cache.keys({cluster, "KafkaConnect"})) {
    for (const kube::Object& one : services.cache.list({connect, "KafkaConnector"})) {
      if (one.key() == own || one.text_at({"status", "consumerGroup"}) != consumer_group) continue;
      if (is_rival(connect, GroupClaim::recorded)) return one.key();
    }
    const auto entry = entries_.find(connect);
    if (entry == entries_.end() || !entry->second.snapshot || !is_rival(connect, GroupClaim::reported)) continue;
    for (const auto& [name, group] : entry->second.snapshot->consumer_groups) {
      if (group == consumer_group && (name != sink.connector || connect != api::connect_of(sink.object)))
        return connect;
    }
  }
  // A sink that is being deleted asks for the group that its workers report.
  if (!holds(own, GroupClaim::reported)) return std::nullopt;
  const TimePoint now = services.clock.now();
  std::erase_if(reserved_, [&](const auto& one) { return now - one.second.second > kReservationTime; });
  const kube::ObjectKey& holder = reserved_.try_emplace({cluster, consumer_group}, own, now).first->second.first;
  return holder == own || !services.cache.get(holder) ? std::nullopt : std::optional(holder);
}

}  // namespace millrace::kafka_connect
