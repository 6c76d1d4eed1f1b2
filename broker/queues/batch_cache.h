#pragma once

#include <algorithm>
#include <atomic>
#include <iterator>
#include <map>

#include "broker/base/ensure.h"
#include "broker/queues/log_batch.h"

namespace millrace::queues {

// The batches of one share partition that were delivered only in part. With order by key, a fetch takes a few records
// from each of many batches, and would otherwise read and verify all of them every time. Not thread-safe.
class BatchCache {
 public:
  static constexpr int64_t kBytesMax = 32 << 20;
  static constexpr int64_t kAllBytesMax = 64 << 20;

  explicit BatchCache(std::atomic<int64_t>& all_bytes) : all_bytes_(all_bytes) {}  // of the broker's caches
  ~BatchCache() { clear(); }
  BatchCache(const BatchCache&) = delete;
  BatchCache& operator=(const BatchCache&) = delete;

  // Returns null, or a batch that stays valid until drop_below() or clear() is called.
  LogBatch* find(Offset offset) {
    const bool is_next =
        next_ != batches_.end() && offset < next_->first && next_->second.header().base_offset <= offset;
    const auto found = is_next ? next_ : batches_.upper_bound(offset);
    if (found == batches_.end() || found->second.header().base_offset > offset) return nullptr;
    next_ = std::next(found);
    return &found->second;
  }

  // Does nothing if the cache is full.
  void add(const LogBatch& batch) {
    const auto size = static_cast<int64_t>(batch.memory_bytes());
    if (!batch.is_decompressed()) return;
    if (bytes_ + size > kBytesMax || all_bytes_ + size > kAllBytesMax) {
      refused_below_ = std::max(refused_below_, batch.header().next_offset());
      return;
    }
    const auto [added, is_new] = batches_.try_emplace(batch.header().next_offset(), batch);
    if (!is_new) return;
    added->second.detach();
    count(size);
  }

  // Whether this batch or a later one did not fit.
  bool has_refused(const LogBatch& batch) const { return batch.header().base_offset < refused_below_; }

  void drop_below(Offset offset) {
    next_ = batches_.end();
    for (; !batches_.empty() && batches_.begin()->first <= offset; batches_.erase(batches_.begin())) {
      count(-static_cast<int64_t>(batches_.begin()->second.memory_bytes()));
    }
    ENSURE(batches_.empty() ? bytes_ == 0 : bytes_ > 0);
  }
  void clear() { drop_below(Offset(INT64_MAX)); }

 private:
  void count(int64_t change) {
    bytes_ += change;
    all_bytes_ += change;
  }

  std::atomic<int64_t>& all_bytes_;
  int64_t bytes_ = 0;
  Offset refused_below_{0};
  std::map<Offset, LogBatch> batches_;                          // by the offset that follows
  std::map<Offset, LogBatch>::iterator next_ = batches_.end();  // behind the last one that was found
};

}  // namespace millrace::queues
