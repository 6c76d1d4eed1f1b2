#include "broker/groups/share/share_assignor.h"

#include <algorithm>
#include <map>

#include "broker/base/ensure.h"

namespace millrace::coordinator {
namespace {

// Divides the partitions of topics that have the same subscribers.
class SharePool {
 public:
  void add_topic(const TopicShape& topic) {
    topics_.push_back(topic);
    for (int32_t index = 0; index < topic.partitions; ++index) partitions_.push_back({topic.id, index});
  }

  // Call after all topics have been added. assign() appends to `result`.
  void add_member(const Partitions& previous, Partitions& result) {
    Taker& taker = takers_.emplace_back(Taker{&result});
    size_t first = 0;
    for (const TopicShape& topic : topics_) {
      auto at = std::lower_bound(previous.begin(), previous.end(), PartitionId{topic.id, 0});
      for (; at != previous.end() && at->topic == topic.id && at->index < topic.partitions; ++at) {
        taker.previous.push_back(first + static_cast<size_t>(at->index));
      }
      first += static_cast<size_t>(topic.partitions);
    }
  }

  void assign() {
    if (partitions_.empty()) return;
    const size_t sharing = (takers_.size() + partitions_.size() - 1) / partitions_.size();
    const size_t quota = partitions_.size() * sharing / takers_.size();
    size_t extras = partitions_.size() * sharing % takers_.size();
    vacancies_.assign(partitions_.size(), sharing);
    // The members with the fewest partitions from other pools get the extra partitions.
    std::stable_sort(takers_.begin(), takers_.end(),
                     [](const Taker& a, const Taker& b) { return a.result->size() < b.result->size(); });
    for (Taker& taker : takers_) keep(taker, quota);
    for (Taker& taker : takers_) {
      if (extras > 0) keep(taker, quota + 1);
      if (taker.taken.size() > quota) --extras;
    }
    fill(quota);
    for (const Taker& taker : takers_) {
      for (const size_t partition : taker.taken) taker.result->push_back(partitions_[partition]);
    }
  }

 private:
  struct Taker {
    Partitions* result = nullptr;
    std::vector<size_t> previous{};  // indexes into partitions_
    size_t considered = 0;           // how many entries of `previous` keep() has examined
    std::vector<size_t> taken{};
  };

  void take(Taker& taker, size_t partition) {
    taker.taken.push_back(partition);
    --vacancies_[partition];
  }

  void keep(Taker& taker, size_t count) {
    while (taker.taken.size() < count && taker.considered < taker.previous.size()) {
      const size_t partition = taker.previous[taker.considered++];
      if (vacancies_[partition] > 0) take(taker, partition);
    }
  }

  // Brings every member up to the quota, and then hands out the remaining vacancies as extra partitions. A member must
  // not get a partition twice. That is only possible if partitions are shared, in which case the quota is one, so it is
  // enough to compare with the member's first partition. A suitable member always exists, because the members without
  // an extra partition outnumber the members of any one partition.
  void fill(size_t quota) {
    size_t next = 0;
    const auto find_vacancy = [&] {
      while (next < vacancies_.size() && vacancies_[next] == 0) ++next;
      return next < vacancies_.size();
    };
    // Members take turns, so that each topic is spread over them.
    for (size_t count = 1; count <= quota; ++count) {
      for (Taker& taker : takers_) {
        if (taker.taken.size() < count && find_vacancy()) take(taker, next);
      }
    }
    while (find_vacancy()) {
      const auto taker = std::find_if(takers_.begin(), takers_.end(), [&](const Taker& each) {
        return each.taken.size() == quota && each.taken.front() != next;
      });
      ENSURE(taker != takers_.end());
      take(*taker, next);
    }
  }

  std::vector<TopicShape> topics_;
  Partitions partitions_;
  std::vector<size_t> vacancies_;  // the number of members that each partition still needs
  std::vector<Taker> takers_;
};

}  // namespace

std::vector<Partitions> assign_shares(const std::vector<std::vector<TopicShape>>& subscriptions,
                                      const std::vector<ShareSubscriber>& members) {
  std::map<std::pair<Uuid, int32_t>, std::vector<size_t>> subscriptions_of;
  for (size_t i = 0; i < subscriptions.size(); ++i) {
    for (const TopicShape& topic : subscriptions[i]) subscriptions_of[{topic.id, topic.partitions}].push_back(i);
  }
  std::map<std::vector<size_t>, std::vector<TopicShape>> pools;
  for (const auto& [topic, subscribed] : subscriptions_of) pools[subscribed].push_back({topic.first, topic.second});

  std::vector<Partitions> result(members.size());
  for (const auto& [subscribed, topics] : pools) {
    SharePool pool;
    for (const TopicShape& topic : topics) pool.add_topic(topic);
    for (size_t i = 0; i < members.size(); ++i) {
      if (std::binary_search(subscribed.begin(), subscribed.end(), members[i].subscription)) {
        pool.add_member(*members[i].previous, result[i]);
      }
    }
    pool.assign();
  }
  for (Partitions& partitions : result) std::sort(partitions.begin(), partitions.end());
  return result;
}

}  // namespace millrace::coordinator
