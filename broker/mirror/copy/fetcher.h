#pragma once

#include <memory>
#include <vector>

#include "broker/base/backoff.h"
#include "broker/mirror/copy/partition_copy.h"
#include "broker/mirror/source/fetch_stream.h"

namespace millrace::mirror {

// What the fetchers of one mirror share on a broker: the rate limit, and the memory for large batches.
struct Pace {
  int64_t bytes_per_second = 0;  // 0: no limit
  TimePoint next_at{};           // of the next request
  bool was_limited = false;
  uint64_t bytes = 0;  // received so far
  size_t fetchers = 0;
  Duration round_trip{};   // to any broker of the source
  size_t large_bytes = 0;  // of the batches that are being received and are larger than a part of a response

  void charge(size_t received, TimePoint now);  // delays the next request
};

// One connection to a broker of the source, which fetches some of the partitions that it leads. It ends when it has
// none.
class Fetcher {
 public:
  Fetcher(const Context& context, Pace& pace, std::string mirror, BrokerId broker, io::Endpoint address,
          AccessPointer access, bool has_no_gaps);
  ~Fetcher();
  Fetcher(const Fetcher&) = delete;
  Fetcher& operator=(const Fetcher&) = delete;

  BrokerId broker() const { return broker_; }
  const io::Endpoint& address() const { return address_; }
  size_t size() const { return members_.size(); }
  bool has_ended() { return running_.running() == 0; }
  void add(std::shared_ptr<PartitionCopy> copy);  // It stays until it must be located again.

 private:
  static constexpr size_t kResponseBytesMin = 64 << 10, kResponseBytesFirst = 1 << 20, kResponseBytesMax = 32 << 20;

  struct Member {
    std::shared_ptr<PartitionCopy> copy;
    uint64_t ticket = 0;
    uint64_t served_in = 0;  // the last round that had records for it
    bool is_here() const { return copy->ticket() == ticket; }
  };
  struct Round {
    std::vector<Member> checked, fetched;
    std::vector<LeaderEpoch> last_epochs;  // of `checked`
    bool waits_for_replicas = false;
  };

  Task<Done> run();
  Task<Status> run_round();
  Task<Done> wait_for_rate();
  Round prepare();
  Task<Status> check(const Round& round);
  Task<Result<size_t>> fetch(const Round& round, Duration wait);
  size_t response_bytes() const;
  void adapt(size_t asked, size_t received, Duration silence, Duration transfer);
  // fetcher_responses.cc has these four.
  Task<Result<size_t>> take_response(const Round& round, FetchStream& stream, bool is_throttled);
  Task<Status> take_records(const Member& member, FetchStream& stream, bool may_be_gap);
  Task<bool> wait_for_replicas(const Member& member);
  void hold_large_batch(size_t bytes);

  const Context& context_;
  Pace& pace_;
  const std::string mirror_;
  const BrokerId broker_;
  const io::Endpoint address_;
  const bool has_no_gaps_;  // the source answers each fetch below its high watermark with a batch, sooner or later
  Source source_;
  std::vector<Member> members_;  // those that were served longest ago come first
  uint64_t round_ = 0;
  size_t wanted_bytes_ = kResponseBytesFirst;
  // Kafka reads a whole response from its tiered storage, and answers without records if that takes too long.
  size_t bytes_max_ = kResponseBytesMax;
  bool was_starved_ = false;  // in this response
  TimePoint starved_at_{};
  size_t large_bytes_ = 0;  // this fetcher's share of Pace::large_bytes
  bool has_topic_ids_ = true;
  TimePoint answered_at_{};
  Backoff replica_waits_;
  io::TaskSet running_;
};

}  // namespace millrace::mirror
