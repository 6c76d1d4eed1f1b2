#pragma once

#include <algorithm>
#include <atomic>
#include <optional>

#include "broker/base/strong_id.h"
#include "broker/storage/log/log.h"

namespace millrace::replication {

// Whether an error of a read means that the log's records are corrupt or unreadable.
inline bool is_damage(const Error& error) { return error.code == Errc::corrupt || error.code == Errc::io; }

// Remembers the first damaged batch of a replica's log until the log is repaired. Guarded by its Partition.
class LogDamage {
 public:
  explicit LogDamage(std::atomic<bool>* has_seen_damage) : has_seen_damage_(has_seen_damage) {}  // may be null

  // Damage ends when retention or truncation removes the damaged records.
  std::optional<Offset> first(const storage::Log& log) const {
    const std::optional<Offset> marked = log.first_marked();
    if (!first_ || *first_ < log.local_start() || *first_ >= log.log_end()) return marked;
    return std::min(*first_, marked.value_or(*first_));
  }

  // Returns true if the log had no known damage before.
  bool note(const storage::Log& log, Offset at, Errc cause = Errc::corrupt) {
    const std::optional<Offset> known = first(log);
    may_pass_ = cause == Errc::io && (!known || may_pass_);
    first_ = std::min(at, known.value_or(at));
    if (has_seen_damage_ != nullptr) *has_seen_damage_ = true;
    return !known;
  }

  void clear(storage::Log& log) {  // once the damaged records are gone
    first_.reset();
    log.note_repaired();
  }
  // A read error may be transient, and may hit all replicas at once. Returns true if the records are readable again.
  bool clear_if_readable(storage::Log& log) {
    constexpr size_t kReadBytes = 128 << 20;  // more than the fetch that has failed
    const std::optional<Offset> at = first(log);
    if (!at || !may_pass_ || !log.read(*at, {.below = log.log_end(), .bytes_max = kReadBytes, .at_least_one = true}))
      return false;
    first_.reset();
    return true;
  }

 private:
  std::atomic<bool>* const has_seen_damage_;
  std::optional<Offset> first_;
  bool may_pass_ = false;  // only reads have failed
};

}  // namespace millrace::replication
