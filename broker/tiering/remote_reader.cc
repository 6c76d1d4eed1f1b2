#include "broker/tiering/remote_reader.h"

#include <algorithm>

#include "broker/base/endian.h"
#include "broker/tiering/logger.h"

namespace millrace::tiering {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr size_t kMissesMax = 512, kSearchesMax = 4096, kParallelSearches = 8;
constexpr size_t kFirstReadAhead = 4, kReadAheadMax = 32;  // in blocks
constexpr Duration kUnreadProtection = seconds(5), kPartlyReadProtection = seconds(1);
constexpr Duration kIdleBlockLife = seconds(60);
constexpr Duration kMissLife = seconds(10);            // after the last request for it
constexpr Duration kFailurePause = milliseconds(250);  // keeps clients that retry at once from flooding the store
constexpr Duration kRoomPoll = milliseconds(5);
constexpr Duration kDamageReported = seconds(300), kFailureReported = seconds(30);

}  // namespace

RemoteLogId cache_id(const RemoteLog& log) {
  RemoteLogId id = log.id;
  const int64_t version = log.cleaned_to == Offset{0} ? -log.rewritten : log.cleaned_to.value();  // a rebuild resets it
  store_big_endian(id.tier.bytes.data(), load_big_endian<int64_t>(id.tier.bytes.data()) ^ version);
  return id;
}

RemoteReader::RemoteReader(const Context& context, std::function<void(const RemoteLogId&, Offset)> on_damage)
    : context_(context),
      on_damage_(std::move(on_damage)),
      cache_bytes_(static_cast<size_t>(context.setting(metadata::kTieringCacheBytes))),
      cache_(cache_bytes_),
      bucket_(context, *context.downloads),
      manifests_(bucket_, cache_bytes_ / 8),
      rate_(context, bucket_.loop(), metadata::kRemoteFetchRate),
      room_turn_(bucket_.loop(), 1),
      search_turns_(bucket_.loop(), kParallelSearches) {
  bucket_.loop().post([this] { remove_expired(); });
}

void RemoteReader::remove_expired() {
  const TimePoint now = context_.clock->now();
  bucket_.loop().run_after(kMissLife, [this] { remove_expired(); });
  const MutexLock lock(mutex_);
  cache_.drop_unused_since(now - kIdleBlockLife);
  context_.metrics->cache_bytes.set(static_cast<int64_t>(cache_.bytes()));
  std::erase_if(misses_,
                [now](const auto& each) { return each.second.failure && now - each.second.asked_at > kMissLife; });
  if (now > problem_until_) problem_.clear();
}

Result<RemoteRead> RemoteReader::read(const RemoteLog& log, Offset from, const storage::ReadLimits& limits) {
  const TimePoint now = context_.clock->now();
  std::shared_ptr<const BlockData> block;
  {
    const MutexLock lock(mutex_);
    BlockCache::Entry* const entry = cache_.find(cache_id(log), from);
    if (entry == nullptr) return note_miss(log, from);
    entry->is_wanted = true;
    if (entry->data == nullptr) return Errc::would_block;
    block = entry->data;
    // A slow consumer must not keep its blocks while others wait.
    entry->protected_until =
        std::min(now + kPartlyReadProtection, waiting_for_room_ == 0 ? TimePoint::max() : entry->protected_until);
    if (const size_t blocks = std::exchange(entry->read_ahead, 0); blocks != 0) {
      bucket_.loop().post([this, log, next = entry->end, below = limits.below, blocks] {
        downloads_.add(read_ahead(log, next, below, blocks));
      });
    }
  }
  Result<RemoteRead> result = read_from_block(*block, from, limits);
  if (!result) return Error{Errc::io, result.error().context};
  context_.metrics->read_bytes.add(result->read.size_bytes());
  const MutexLock lock(mutex_);
  BlockCache::Entry* const entry = cache_.find(cache_id(log), from);
  if (entry != nullptr && result->read.has_record && result->end >= std::min(entry->end, limits.below))
    entry->protected_until = now;
  return result;
}

Error RemoteReader::note_miss(const RemoteLog& log, Offset from) {
  const auto known = misses_.find({cache_id(log), from});
  if (known == misses_.end()) {
    if (misses_.size() < kMissesMax) {
      misses_[{cache_id(log), from}].asked_at = context_.clock->now();
      bucket_.loop().post([this, log, from] { downloads_.add(serve_miss(log, from)); });
    }
  } else if (known->second.failure) {
    return {Errc::io, misses_.extract(known).mapped().failure->context};
  } else {
    known->second.asked_at = context_.clock->now();
  }
  return {Errc::would_block, {}};
}

bool RemoteReader::is_pending(const RemoteLogId& log, Offset from) {
  const MutexLock lock(mutex_);
  if (const BlockCache::Entry* const entry = cache_.find(log, from)) return entry->data == nullptr;
  const auto known = misses_.find({log, from});
  return known == misses_.end() ? misses_.size() >= kMissesMax : !known->second.failure;
}

bool RemoteReader::is_cached(const RemoteLogId& log, Offset offset) {
  const MutexLock lock(mutex_);
  return cache_.find(log, offset) != nullptr;
}

bool RemoteReader::is_abandoned(const Position& position) {
  const MutexLock lock(mutex_);
  return context_.clock->now() - misses_.at(position).asked_at > kMissLife;
}

bool RemoteReader::reserve(const RemoteLogId& log, const ObjectEntry& object, size_t index, size_t read_ahead,
                           bool is_wanted) {
  const Block& block = object.blocks[index];
  const MutexLock lock(mutex_);
  const bool fits = cache_.reserve(log, {object.block_base(index), block.end, block.bytes, read_ahead, is_wanted},
                                   context_.clock->now());
  context_.metrics->cache_bytes.set(static_cast<int64_t>(cache_.bytes()));
  return fits;
}

void RemoteReader::fill(const RemoteLog& log, Offset end, std::shared_ptr<const BlockData> data) {
  const MutexLock lock(mutex_);
  cache_.fill(cache_id(log), end, std::move(data), context_.clock->now() + kUnreadProtection);
  const BlockCache::Entry* const recovered =
      problem_.empty() || problem_at_.first != log.id ? nullptr : cache_.find(cache_id(log), problem_at_.second);
  if (recovered != nullptr && recovered->data != nullptr) problem_.clear();
}

void RemoteReader::end_miss(const Position& position, const Status& outcome) {
  const MutexLock lock(mutex_);
  ENSURE(misses_.contains(position) && !misses_.at(position).failure);  // Each miss has exactly one download.
  if (outcome) {
    misses_.erase(position);
  } else {
    misses_.at(position).failure = outcome.error();
  }
}

void RemoteReader::note_failure(const RemoteLog& log, Offset at, const Error& why) {
  context_.metrics->read_failures.add();
  if (why.code == Errc::timed_out) return;
  if (is_damage(why)) {
    manifests_.forget(log.id);
    const metadata::RemoteLogPointer now = metadata::find_remote_log(*context_.images->load(), log.id);
    if (now == nullptr || *now != log) return;  // the object may have been deleted regularly
    context_.metrics->damaged_reads.add();
    on_damage_(log.id, at);
  }
  const MutexLock lock(mutex_);
  if (problem_.empty() || (is_damage(why) && logged_.is_new(why.context)))
    kLog.error("could not read records from the bucket", {{"why", why.context}});
  problem_ = why.context;
  problem_at_ = {log.id, at};
  problem_until_ = context_.clock->now() + (is_damage(why) ? kDamageReported : kFailureReported);
}

std::string RemoteReader::problem() const {
  const MutexLock lock(mutex_);
  return problem_;
}

Task<Done> RemoteReader::serve_miss(RemoteLog log, Offset from) {
  const Status outcome = co_await download_wanted(log, from);
  if (!outcome) {
    note_failure(log, from, outcome.error());
    co_await after(bucket_.loop(), kFailurePause);
  }
  end_miss({cache_id(log), from}, outcome);
  context_.on_downloaded();
  co_return {};
}

Task<Status> RemoteReader::download_wanted(const RemoteLog& log, Offset from) {
  CO_TRY_ASSIGN(const ObjectEntry object, co_await manifests_.find_cached(log, from));
  const size_t index = object.block_with(from);
  ENSURE(index < object.blocks.size());
  ++waiting_for_room_;
  co_await room_turn_.acquire();
  bool is_reserved = false;
  while (!is_cached(cache_id(log), from) && !is_abandoned(Position(cache_id(log), from))) {
    is_reserved = reserve(cache_id(log), object, index, kFirstReadAhead, true);
    if (is_reserved) break;
    co_await after(bucket_.loop(), kRoomPoll);
  }
  room_turn_.release();
  --waiting_for_room_;
  if (!is_reserved) co_return ok();
  co_return co_await download(log, object, index);
}

Task<Status> RemoteReader::download(const RemoteLog& log, const ObjectEntry& object, size_t index) {
  const Offset base = object.block_base(index), end = object.blocks[index].end;
  co_await rate_.acquire(object.blocks[index].bytes);
  Task<Result<AbortedList>> aborted_read = bucket_.read_aborted(log.id, object);
  const Result<Bytes> batches = co_await bucket_.read_block(log.id, object, index);
  const Result<AbortedList> aborted = co_await aborted_read;
  if (!batches || !aborted) {
    fill(log, end, nullptr);
    co_return batches ? aborted.error() : batches.error();
  }
  const auto data = std::make_shared<BlockData>();
  data->batches = *batches;
  for (const storage::AbortedTransaction& one : *aborted) {
    if (one.last >= base && one.first < end) data->aborted.add(one);
  }
  fill(log, end, data);
  co_return ok();
}

Task<Done> RemoteReader::download_ahead(RemoteLog log, ObjectEntry object, size_t index) {
  [[maybe_unused]] const Status outcome = co_await download(log, object, index);  // A failure causes a miss later.
  context_.on_downloaded();
  co_return {};
}

// The window doubles each time that the consumer reaches blocks that were read ahead.
Task<Done> RemoteReader::read_ahead(RemoteLog log, Offset from, Offset below, size_t blocks) {
  const size_t next_window = std::min(2 * blocks, kReadAheadMax);
  size_t bytes = 0;
  while (from < std::min(below, log.end())) {
    const Result<ObjectEntry> object = co_await manifests_.find_cached(log, from);
    if (!object) break;
    for (size_t i = object->block_with(from); i < object->blocks.size() && from < below;
         from = object->blocks[i++].end) {
      bytes += object->blocks[i].bytes;
      if (blocks-- == 0 || bytes > cache_bytes_ / 8 * 7 || waiting_for_room_ != 0) co_return {};
      if (is_cached(cache_id(log), from)) continue;
      if (!reserve(cache_id(log), *object, i, next_window, false)) co_return {};
      downloads_.add(download_ahead(log, *object, i));
    }
  }
  co_return {};
}

void RemoteReader::search(const TimeSearch& search, TimePoint deadline, std::function<void(TimeSearchResult)> done) {
  bucket_.loop().post([this, search, deadline, done = std::move(done)] {
    if (searches_.running() >= kSearchesMax) return done(Error{Errc::io, "too many searches wait for the bucket"});
    searches_.add(run_search(search, deadline, done));
  });
}

Task<Done> RemoteReader::run_search(TimeSearch search, TimePoint deadline, std::function<void(TimeSearchResult)> done) {
  co_await search_turns_.acquire();
  TimeSearchResult result = Errc::timed_out;
  if (context_.clock->now() < deadline) result = co_await search_time(bucket_, manifests_, search);
  search_turns_.release();
  if (!result) {
    note_failure(search.log, search.from, result.error());
    result.error().code = Errc::io;
    co_await after(bucket_.loop(), kFailurePause);
  }
  done(std::move(result));
  co_return {};
}

}  // namespace millrace::tiering
