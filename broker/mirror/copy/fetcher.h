#pragma once

#include <memory>
#include <vector>

#include "broker/base/backoff.h"
#include "broker/mirror/copy/partition_copy.h"

namespace millrace::mirror {

// What the fetchers of one mirror share on a broker: the rate limit, and the memory for responses.
struct Pace {
  int64_t bytes_per_second = 0;  // 0: no limit
  TimePoint next_at{};           // of the next request
  bool was_limited = false;
  uint64_t bytes = 0;  // received so far
  size_t fetchers = 0;
  size_t first_bytes = 1 << 20;      // that a new fetcher asks for; less after a timeout, because the link may be slow
  bool expects_large_batch = false;  // only one fetcher at a time may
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
  struct Member {
    std::shared_ptr<PartitionCopy> copy;
    uint64_t ticket = 0;
    uint64_t served_in = 0;  // the last round that had records for it
    bool is_here() const { return copy->ticket() == ticket; }
  };
  struct Round {
    std::vector<Member> checked, fetched;
    std::vector<LeaderEpoch> last_epochs;  // of `checked`
    int32_t batch_bytes_max = 0;
    bool waits_for_replicas = false;
  };

  Task<Done> run();
  Task<Status> run_round();
  Task<Done> wait_for_rate();
  Round prepare();
  Task<Status> check(const Round& round);
  Task<Result<size_t>> fetch(const Round& round, Duration wait);
  size_t take(const Round& round, const protocol::FetchResponse& response, bool by_id);
  size_t response_bytes() const;
  void adapt(size_t asked, size_t received, Duration took);

  const Context& context_;
  Pace& pace_;
  const std::string mirror_;
  const BrokerId broker_;
  const io::Endpoint address_;
  const bool has_no_gaps_;  // the source answers each fetch below its high watermark with a batch, sooner or later
  Source source_;
  std::vector<Member> members_;  // those that were served longest ago come first
  uint64_t round_ = 0;
  size_t wanted_bytes_;
  bool expects_large_batch_ = false;
  bool has_topic_ids_ = true;
  TimePoint answered_at_{};
  Backoff replica_waits_;
  io::TaskSet running_;
};

}  // namespace millrace::mirror
