#pragma once

// Keeps event loops and locks from waiting for the disk's reads. An operation first runs against the page cache alone.
// If that lacks something, the operation fails with not_cached, a thread that may wait loads the missing bytes, and
// the operation runs again. Design: docs/internals/storage.md.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/base/result.h"

namespace millrace::io {

// What a read has not found in the page cache.
struct CacheMiss {
  uint64_t key = 0;            // equal for the same bytes of the same file
  std::function<void()> load;  // waits for the disk. Any thread; it keeps its file open, and ignores errors

  static uint64_t key_of(std::string_view path, uint64_t position, uint64_t size) {
    return std::hash<std::string_view>{}(path) ^ (position << 32) ^ size;
  }
};

// While it lives, it decides whether this thread's reads wait for the disk. Without any, they do.
class ReadScope {
 public:
  // `waits` marks a wait that is known and accepted. The simulation reports all others on loops and under locks.
  enum class Kind : uint8_t { cached_only, waits };

  explicit ReadScope(Kind kind) : kind_(kind), outer_(std::exchange(current, this)) {}
  ~ReadScope() { current = outer_; }
  ReadScope(const ReadScope&) = delete;
  ReadScope& operator=(const ReadScope&) = delete;

  std::optional<CacheMiss>& miss() { return miss_; }  // the first one

  static bool is(Kind kind) { return current != nullptr && current->kind_ == kind; }
  // For files, in a cached_only scope. Returns the error for the read.
  static Error note(CacheMiss miss) {
    if (!current->miss_) current->miss_ = std::move(miss);
    return {Errc::not_cached, {}};
  }
  // Fails if a read in this scope has missed. Call it between reads whose errors are ignored and a lasting change.
  static Status check() { return current != nullptr && current->miss_ ? Status(Errc::not_cached) : ok(); }

 private:
  static inline thread_local ReadScope* current = nullptr;
  const Kind kind_;
  ReadScope* const outer_;
  std::optional<CacheMiss> miss_;
};

inline bool must_not_wait() { return ReadScope::is(ReadScope::Kind::cached_only); }

struct WaitsForDisk : ReadScope {
  WaitsForDisk() : ReadScope(Kind::waits) {}
};

// The attempts of one operation, which must be safe to repeat after any of its reads has failed. Not thread-safe.
class CachedReads {
 public:
  // Returns nothing after a miss, even if the operation has ignored the error; run take_load() before the next
  // attempt. If loading does not help, as with an unreadable block or too little memory, the operation waits itself.
  template <class Operation>
  std::optional<std::invoke_result_t<Operation&>> attempt(Operation&& operation) {
    {
      ReadScope scope(ReadScope::Kind::cached_only);
      auto result = operation();
      if (!scope.miss()) {
        missed_.clear();
        return result;
      }
      if (missed_.size() < kMissesMax &&
          std::find(missed_.begin(), missed_.end(), scope.miss()->key) == missed_.end()) {
        missed_.push_back(scope.miss()->key);
        load_ = std::move(scope.miss()->load);
        return std::nullopt;
      }
    }
    missed_ = {};
    const WaitsForDisk waits;
    return operation();
  }
  std::function<void()> take_load() { return std::exchange(load_, nullptr); }

 private:
  static constexpr size_t kMissesMax = 1 << 14;  // a search by time misses a few times in each segment
  std::vector<uint64_t> missed_;                 // the keys since the last success
  std::function<void()> load_;
};

// The following functions take an operation that returns a Result.

// Fails with not_cached after a miss, and loads nothing.
template <class Operation>
auto if_cached(Operation&& operation) -> decltype(operation()) {
  ReadScope scope(ReadScope::Kind::cached_only);
  auto result = operation();
  if (scope.miss()) return Errc::not_cached;
  return result;
}

// For an operation that reads under a lock of its own. This thread waits for the disk between the attempts, when the
// lock is free. If the caller must not wait, it gets the miss instead.
template <class Operation>
auto wait_unlocked(Operation&& operation) -> decltype(operation()) {
  if (must_not_wait()) {
    auto result = operation();
    TRY(ReadScope::check());
    return result;
  }
  for (CachedReads reads;; reads.take_load()()) {
    if (auto result = reads.attempt(operation)) return *std::move(result);
  }
}

}  // namespace millrace::io
