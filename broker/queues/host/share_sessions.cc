#include "broker/queues/host/share_sessions.h"

#include <algorithm>

#include "broker/base/ensure.h"

namespace millrace::queues {

using protocol::ErrorCode;

SessionPointer ShareSessions::erase(Entries::iterator at) {
  SessionPointer session = at->second.session;
  session->has_ended = true;
  partitions_ -= at->second.partitions.size();
  Usage& usage = usage_.at(session->group);
  usage.partitions -= at->second.partitions.size();
  if (--usage.sessions == 0) usage_.erase(session->group);
  entries_.erase(at);
  ENSURE(!entries_.empty() || partitions_ == 0);
  return session;
}

// The other group keeps at least as much as `group` gets, so that two groups do not evict each other in turn.
SessionPointer ShareSessions::evict_for(const std::string& group, size_t Usage::*resource, size_t more) {
  const auto largest = std::max_element(usage_.begin(), usage_.end(), [&](const auto& one, const auto& other) {
    return one.second.*resource < other.second.*resource;
  });
  if (largest == usage_.end()) return nullptr;
  const auto own = usage_.find(group);
  const size_t wanted = (own == usage_.end() ? 0 : own->second.*resource) + more;
  const auto victim = entries_.lower_bound({largest->first, ""});
  const Usage lost{.sessions = 1, .partitions = victim->second.partitions.size()};
  return largest != own && largest->second.*resource >= wanted + lost.*resource ? erase(victim) : nullptr;
}

ShareSessions::Step ShareSessions::advance(const std::string& group, const std::string& member, int32_t epoch,
                                           std::span<const TopicIdPartition> named,
                                           std::span<const TopicIdPartition> forgotten, bool fetches) {
  const MutexLock lock(mutex_);
  auto at = entries_.find({group, member});
  const bool is_known = at != entries_.end();
  if (epoch != kOpeningEpoch) {
    if (!is_known) return {ErrorCode::share_session_not_found};
    if (epoch == kClosingEpoch) {
      const SessionPointer closed = erase(at);
      return {.session = closed, .ended = closed};
    }
    if (epoch != at->second.epoch % INT32_MAX + 1) return {ErrorCode::invalid_share_session_epoch};
  }
  const size_t before = is_known ? at->second.partitions.size() : 0;
  size_t after = named.size();
  if (epoch != kOpeningEpoch) {
    after += before;
    for (const TopicIdPartition& partition : named) after -= at->second.partitions.count(partition);
  }
  if (after > kPartitionsMax) return {ErrorCode::share_session_limit_reached};
  Step step;
  if (!is_known && entries_.size() >= sessions_max_) {
    step.evicted = evict_for(group, &Usage::sessions, 1);
  } else if (partitions_ - before + after > kAllPartitionsMax) {
    step.evicted = evict_for(group, &Usage::partitions, after - before);
  }
  if (partitions_ - before + after > kAllPartitionsMax || (!is_known && entries_.size() >= sessions_max_)) {
    step.error = ErrorCode::share_session_limit_reached;
    return step;
  }

  if (epoch == kOpeningEpoch) {
    if (is_known) step.ended = erase(at);
    const auto session = std::make_shared<ShareSession>(group, member);
    at = entries_.try_emplace({session->group, session->member}, Entry{session}).first;
    ++usage_[group].sessions;
  }
  Entry& entry = at->second;
  entry.epoch = epoch;
  const size_t had = entry.partitions.size();
  entry.partitions.insert(named.begin(), named.end());
  for (const TopicIdPartition& partition : forgotten) entry.partitions.erase(partition);
  for (size_t* const total : {&partitions_, &usage_.at(group).partitions})
    *total = *total - had + entry.partitions.size();
  ENSURE(entry.partitions.size() <= std::min(partitions_, kPartitionsMax) && partitions_ <= kAllPartitionsMax);
  step.session = entry.session;
  if (fetches && !entry.partitions.empty()) {
    step.partitions.assign(entry.partitions.begin(), entry.partitions.end());
    const auto first = static_cast<ptrdiff_t>(entry.fetches++ % step.partitions.size());
    std::rotate(step.partitions.begin(), step.partitions.begin() + first, step.partitions.end());
  }
  return step;
}

bool ShareSessions::end(const ShareSession& session) {
  const MutexLock lock(mutex_);
  if (session.has_ended) return false;
  const auto at = entries_.find({session.group, session.member});
  ENSURE(at != entries_.end() && at->second.session.get() == &session);  // and not its successor
  erase(at);
  return true;
}

size_t ShareSessions::size() const {
  const MutexLock lock(mutex_);
  return entries_.size();
}

}  // namespace millrace::queues
