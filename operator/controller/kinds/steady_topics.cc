#include "operator/controller/kinds/steady_topics.h"

#include <utility>

#include "operator/controller/observe/observe.h"
#include "operator/plan/plan.h"

namespace millrace::controller {

void SteadyTopics::note(const api::KafkaTopic& topic, const plan::TopicFacts& seen) {
  const MutexLock lock(mutex_);
  topics_.insert_or_assign(topic.object.key(), Steady{topic.cluster, topic.topic, seen, ++notes_});
}

void SteadyTopics::forget(const kube::ObjectKey& topic) {
  const MutexLock lock(mutex_);
  topics_.erase(topic);
}

std::optional<std::chrono::milliseconds> SteadyTopics::rest(const kube::ObjectKey& topic, const Clock& clock,
                                                            const Connect& connect, const std::string& readiness) {
  kube::ObjectKey cluster;
  {
    const MutexLock lock(mutex_);
    const auto known = topics_.find(topic);
    if (known == topics_.end()) return std::nullopt;
    cluster = known->second.cluster;
    const auto [asked, is_first] = asked_.try_emplace(cluster);
    if (asked->second.is_under_way) return kAnswerTime;
    if (!is_first && asked->second.readiness == readiness && clock.now() - asked->second.ended < kAnswerKept)
      return plan::kResync;
    asked->second.is_under_way = true;
  }
  const Status answered = ask_about_all(cluster, connect);
  const MutexLock lock(mutex_);
  // The reconciliation of each topic then reports the error.
  if (!answered) std::erase_if(topics_, [&](const auto& each) { return each.second.cluster == cluster; });
  std::erase_if(asked_, [&](const auto& each) {
    return !each.second.is_under_way && clock.now() - each.second.ended >= kAnswerKept;
  });
  asked_.insert_or_assign(cluster, Asked{.is_under_way = false, .ended = clock.now(), .readiness = readiness});
  return topics_.contains(topic) ? std::optional<std::chrono::milliseconds>(plan::kResync) : std::nullopt;
}

Status SteadyTopics::ask_about_all(const kube::ObjectKey& cluster, const Connect& connect) {
  TRY_ASSIGN(admin::Client* const kafka, connect());
  kube::ObjectKey last;
  for (Topics some = some_of(cluster, last); !some.empty(); some = some_of(cluster, last)) {
    last = some.rbegin()->first;
    std::vector<std::string> names;
    std::map<std::string, std::vector<std::string>> keys;
    for (const auto& [object, steady] : some) {
      names.push_back(steady.topic);
      for (const auto& [key, value] : steady.seen.config) keys[steady.topic].push_back(key);
    }
    TRY_ASSIGN(const std::vector<admin::TopicDescription> described, kafka->describe_topics_named(names));
    std::map<std::string, admin::Config> configs;
    if (!keys.empty()) {
      TRY_ASSIGN(configs, kafka->describe_configs(keys));
    }
    std::map<std::string, plan::TopicFacts> now;
    for (const admin::TopicDescription& topic : described) {
      now.emplace(topic.name, topic_facts(topic, std::move(configs[topic.name])));
    }
    const MutexLock lock(mutex_);
    for (const auto& [object, steady] : some) {
      const auto found = now.find(steady.topic);
      if (found != now.end() && found->second == steady.seen) continue;
      const auto known = topics_.find(object);
      if (known != topics_.end() && known->second.number == steady.number) topics_.erase(known);
    }
  }
  return ok();
}

SteadyTopics::Topics SteadyTopics::some_of(const kube::ObjectKey& cluster, const kube::ObjectKey& last) const {
  Topics result;
  const MutexLock lock(mutex_);
  for (auto it = topics_.upper_bound(last); it != topics_.end() && result.size() < kTopicsAsked; ++it) {
    if (it->second.cluster == cluster) result.insert(*it);
  }
  return result;
}

}  // namespace millrace::controller
