#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/io/event_loop.h"

namespace millrace::transactions {

// Sends items to other brokers in batches: at once while few requests to the broker are under way, otherwise together
// in the next request. A batch has at most one item for each Item::key(). Used on one loop. The owner bounds the number
// of items.
template <class Item>
class PeerBatches {
 public:
  static constexpr int kRequestsMax = 64;   // under way to one broker
  static constexpr size_t kItemsMax = 500;  // in one request
  // Sends one request. Call answered() after its outcome, not before this returns.
  using Send = std::function<void(BrokerId, std::vector<Item>)>;

  explicit PeerBatches(Send send) : send_(std::move(send)) {}

  void add(BrokerId to, Item item) {
    queues_[to].waiting.push_back(std::move(item));
    send_next(to);
  }
  void answered(BrokerId to) {
    --queues_[to].requests;
    send_next(to);
  }

 private:
  struct Queue {
    std::deque<Item> waiting;
    int requests = 0;
  };

  void send_next(BrokerId to) {
    Queue& queue = queues_[to];
    while (!queue.waiting.empty() && queue.requests < kRequestsMax) {
      std::vector<Item> batch;
      std::deque<Item> others;
      std::set<std::remove_cvref_t<decltype(queue.waiting.front().key())>> keys;
      while (!queue.waiting.empty() && batch.size() < kItemsMax) {
        Item item = std::move(queue.waiting.front());
        queue.waiting.pop_front();
        const bool is_first = keys.insert(item.key()).second;
        if (is_first) {
          batch.push_back(std::move(item));
        } else {
          others.push_back(std::move(item));
        }
      }
      queue.waiting.insert(queue.waiting.begin(), std::make_move_iterator(others.begin()),
                           std::make_move_iterator(others.end()));
      ++queue.requests;
      send_(to, std::move(batch));
    }
  }

  const Send send_;
  std::map<BrokerId, Queue> queues_;  // at most the brokers of the cluster
};

// Items that wait for a time, with one timer for all of them. Used on one loop, and outlives its tasks.
template <class Item>
class PeerPauses {
 public:
  PeerPauses(io::EventLoop& loop, const Clock& clock, std::function<void(Item)> go_on)
      : loop_(loop), clock_(clock), go_on_(std::move(go_on)) {}

  void add(Duration pause, Item item) {
    const TimePoint at = clock_.now() + pause;
    waiting_.emplace(at, std::move(item));
    if (timer_ && timer_->first <= at) return;
    if (timer_) loop_.cancel(timer_->second);
    set_timer();
  }

 private:
  void set_timer() {
    const TimePoint first = waiting_.begin()->first;
    timer_ = {first,
              loop_.run_after(std::max<Duration>(first - clock_.now(), Duration::zero()), [this] { run_due(); })};
  }
  void run_due() {
    timer_.reset();
    const auto end = waiting_.upper_bound(clock_.now());
    std::vector<Item> due;
    for (auto at = waiting_.begin(); at != end; ++at) due.push_back(std::move(at->second));
    waiting_.erase(waiting_.begin(), end);
    for (Item& item : due) go_on_(std::move(item));
    if (!waiting_.empty() && !timer_) set_timer();
  }

  io::EventLoop& loop_;
  const Clock& clock_;
  const std::function<void(Item)> go_on_;
  std::multimap<TimePoint, Item> waiting_;
  std::optional<std::pair<TimePoint, io::TimerId>> timer_;  // for the first of them
};

}  // namespace millrace::transactions
