// Fetcher: passes the parts of a response to the copies.
#include <set>
#include <tuple>

#include "broker/mirror/copy/fetcher.h"

namespace millrace::mirror {

// Returns the size of the response's records.
Task<Result<size_t>> Fetcher::take_response(const Round& round, FetchStream& stream, bool is_throttled) {
  using Key = std::tuple<Uuid, std::string_view, int32_t>;
  std::map<Key, size_t> unanswered;
  for (size_t i = 0; i < round.fetched.size(); ++i) {
    const PartitionCopy& copy = *round.fetched[i].copy;
    const int32_t index = copy.at_source().index.value();
    unanswered[has_topic_ids_ ? Key{copy.source_id(), "", index} : Key{Uuid(), copy.at_source().topic, index}] = i;
  }
  size_t received = 0;
  // Only the first partition that is behind is sure to get a batch (KIP-74). Its read from Kafka's tiered storage can
  // use up the response's size, and still return nothing.
  size_t caught_up = 0;  // at the beginning of the request
  std::set<const PartitionCopy*> served;
  while (true) {
    CO_TRY_ASSIGN(const bool has_partition, co_await stream.next_partition());
    if (!has_partition) break;
    const protocol::FetchResponse::PartitionData& data = stream.partition();
    const size_t bytes = stream.records_left();
    received += bytes;
    const auto asked = unanswered.extract(Key{stream.topic_id(), stream.topic(), data.partition_index});
    if (!asked) continue;
    const Member& member = round.fetched[asked.mapped()];
    const bool is_first = asked.mapped() == caught_up;
    const bool is_behind = data.error_code != 0 || member.copy->fetch_offset() < Offset{data.high_watermark};
    if (bytes == 0 && is_first && is_behind && data.error_code == 0 && !is_throttled && !has_no_gaps_)
      was_starved_ = true;
    if (bytes != 0 || (is_first && is_behind)) {
      served.insert(member.copy.get());
    } else if (is_first) {
      ++caught_up;
    }
    CO_TRY(co_await take_records(member, stream, is_first && !is_throttled && !has_no_gaps_));
  }
  ++round_;
  for (Member& member : members_) {
    if (served.contains(member.copy.get())) member.served_in = round_;
  }
  co_return received;
}

// To the copy, each part is the answer to a fetch at the end of the previous one.
Task<Status> Fetcher::take_records(const Member& member, FetchStream& stream, bool may_be_gap) {
  constexpr size_t kLargeBytesMax = 16 << 20;  // and one more batch
  while (true) {
    if (stream.next_batch_bytes() > FetchStream::kPartBytes) {
      for (const TimePoint end = context_.clock->now() + std::chrono::seconds(10);
           pace_.large_bytes > kLargeBytesMax;) {
        if (context_.clock->now() >= end) co_return ok();  // The other partitions of this connection wait, too.
        co_await context_.sleep(std::chrono::milliseconds(5));
      }
      hold_large_batch(stream.next_batch_bytes());
    }
    Result<FetchStream::Part> part = co_await stream.next_part();
    hold_large_batch(0);
    if (!part) co_return part.error();
    const metadata::ImagePointer image = context_.image();
    const Mirror* const mirror = find_mirror(*image, mirror_);
    if (mirror == nullptr || mirror->is_paused || !member.is_here()) co_return ok();
    pace_.bytes += part->records.size();
    member.copy->take(stream.partition(), std::exchange(part->records, {}), may_be_gap);
    if (stream.next_batch_bytes() == 0 || member.copy->fetch_offset() != part->end) co_return ok();
    const bool is_ready = co_await wait_for_replicas(member);
    if (!is_ready) co_return ok();
  }
}

// Returns whether the copy can take more records. Otherwise they are dropped, so that the other partitions get theirs.
Task<bool> Fetcher::wait_for_replicas(const Member& member) {
  const TimePoint end = context_.clock->now() + std::chrono::milliseconds(500);
  while (member.is_here()) {
    if (member.copy->prepare()) co_return member.copy->phase() == PartitionCopy::Phase::fetching;
    if (!member.copy->waits_for_replicas() || context_.clock->now() >= end) break;
    co_await context_.sleep(std::chrono::milliseconds(1));
  }
  co_return false;
}

void Fetcher::hold_large_batch(size_t bytes) {
  pace_.large_bytes -= std::exchange(large_bytes_, bytes);
  pace_.large_bytes += bytes;
}

}  // namespace millrace::mirror
