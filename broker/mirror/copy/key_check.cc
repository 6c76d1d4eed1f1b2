#include "broker/mirror/copy/key_check.h"

#include <algorithm>

#include "broker/mirror/copy/copy_reader.h"
#include "broker/mirror/copy/lost_keys.h"
#include "broker/mirror/source/batches.h"
#include "broker/protocol/end_marker.h"

namespace millrace::mirror {
namespace {

using protocol::BatchHeader;
using std::chrono::milliseconds;

// Removes the first batch from `batches`, which are whole.
Bytes take_batch(Bytes& batches) {
  const size_t size = BatchHeader::decode(batches.data()).total_bytes();
  return std::exchange(batches, batches.slice(size, batches.size() - size)).slice(0, size);
}

class KeyCheck {
 public:
  KeyCheck(const Context& context, Source& source, Pace& pace, const PartitionCopy& copy)
      : context_(context), source_(source), pace_(pace), copy_(copy), at_source_(copy.at_source()) {}

  Task<Result<std::optional<Offset>>> run() {
    CO_TRY_ASSIGN(has_no_gaps_, co_await source_.has_mirrors());
    Task<Result<SourceView>> viewing = source_.view(std::vector{at_source_.topic});
    CO_TRY_ASSIGN(const SourceView view, co_await viewing);
    const SourceTopic* const topic = view.find(at_source_.topic, copy_.source_id());
    const auto index = static_cast<size_t>(at_source_.index.value());
    if (topic == nullptr || index >= topic->partitions.size()) co_return Errc::conflict;
    leader_ = topic->partitions[index].leader;
    at_source_.leader_epoch = topic->partitions[index].epoch;
    for (std::optional<uint64_t> hash = 0; hash;) {
      LostKeys keys(*hash);
      CO_TRY(co_await read_both(keys));
      const std::optional<Offset> lost = keys.finish();
      if (lost) {
        CO_TRY(co_await confirm(*lost));
        co_return lost;
      }
      hash = keys.next_hash();
    }
    co_return std::optional<Offset>();
  }

 private:
  Task<Result<ReadResponse>> read(Offset from) const {
    return read_copy(context_, {copy_.partition().topic_id(), at_source_.index, from, false});
  }

  // The source is compared up to the copy's present end. The later records that explain what it has dropped can be
  // anywhere below its own end.
  Task<Status> read_both(LostKeys& keys) {
    constexpr Duration kPatience = std::chrono::seconds(30);
    CO_TRY_ASSIGN(const ReadResponse bounds, co_await read(kNoOffset));
    compared_to_ = bounds.high_watermark;
    source_batches_ = {};
    source_end_ = fetched_to_ = kNoOffset;
    TimePoint read_at = context_.clock->now();
    for (Offset from = bounds.log_start;
         from < compared_to_ || (!keys.is_empty() && from < std::max(source_end_, copy_.gaps_to()));) {
      CO_TRY_ASSIGN(const ReadResponse own, co_await read(from));
      if (copy_.phase() == PartitionCopy::Phase::stopped || context_.clock->now() - read_at > kPatience)
        co_return Errc::conflict;
      from = std::max(from, own.log_start);
      for (Bytes batches = Bytes::copy_of(own.batches); !batches.empty();) {
        const Bytes batch = take_batch(batches);
        CO_TRY(co_await add(batch, keys));
        from = BatchHeader::decode(batch.data()).next_offset();
        read_at = context_.clock->now();
      }
      co_await context_.sleep(milliseconds(own.batches.empty() ? 100 : 0));
    }
    co_return ok();
  }

  Task<Status> add(const Bytes& batch, LostKeys& keys) {
    const BatchHeader header = BatchHeader::decode(batch.data());
    if (header.record_count == 0) co_return ok();
    if (header.has(protocol::kControlBit)) {
      if (const auto marker = protocol::read_end_marker(batch.view().subspan(protocol::kBatchHeaderBytes)))
        keys.end_transaction(header.producer_id, marker->commits);
      co_return ok();
    }
    std::optional<std::vector<Offset>> kept;
    if (header.base_offset < compared_to_) {
      CO_TRY_ASSIGN(kept, co_await kept_by_source(header));
    }
    if (!kept && keys.is_empty()) co_return ok();
    CO_TRY_ASSIGN(const std::vector<protocol::Record> records, protocol::read_batch(batch));
    const ProducerId producer = header.has(protocol::kTransactionalBit) ? header.producer_id : kNoProducerId;
    for (const protocol::Record& record : records)
      keys.add(record, producer, kept && !std::ranges::binary_search(*kept, record.offset));
    co_return ok();
  }

  // Returns the offsets of the records that the source has of this batch, or nothing if it has them all.
  Task<Result<std::optional<std::vector<Offset>>>> kept_by_source(BatchHeader own) {
    std::vector<Offset> kept;
    while (true) {
      if (source_batches_.empty()) {
        if (fetched_to_ >= own.next_offset()) co_return std::optional(std::move(kept));
        CO_TRY_ASSIGN(const bool is_there, co_await fetch(std::max(fetched_to_, own.base_offset)));
        if (!is_there) co_return std::optional<std::vector<Offset>>();
        continue;
      }
      const BatchHeader other = BatchHeader::decode(source_batches_.data());
      if (other.base_offset >= own.next_offset()) co_return std::optional(std::move(kept));
      const Bytes batch = source_batches_.slice(0, other.total_bytes());
      if (other.next_offset() <= own.next_offset()) take_batch(source_batches_);
      if (other.base_offset == own.base_offset && other.crc == own.crc) co_return std::optional<std::vector<Offset>>();
      if (other.next_offset() > own.base_offset && other.record_count != 0) {
        CO_TRY_ASSIGN(const std::vector<protocol::Record> records, protocol::read_batch(batch));
        for (const protocol::Record& record : records) kept.push_back(record.offset);
      }
      if (other.next_offset() > own.next_offset()) co_return std::optional(std::move(kept));
    }
  }

  // Returns false if the source's log begins after `from`. The copy is then about to delete these records, too.
  Task<Result<bool>> fetch(Offset from) {
    constexpr int kEmptyAnswersMax = 4;
    for (int empty_answers = 0; from >= source_start_;) {
      co_await context_.sleep(std::max<Duration>(pace_.next_at - context_.clock->now(), {}));
      CO_TRY_ASSIGN(const Fetched fetched, co_await source_.fetch(leader_, at_source_, from, 512 << 10));
      if (fetched.error == protocol::ErrorCode::offset_out_of_range) {
        const std::vector<SourcePartition> asked{at_source_};
        CO_TRY_ASSIGN(const std::vector<Offset> start, co_await source_.offsets(leader_, asked, Bound::start));
        if (start.front() <= from) co_return Errc::conflict;
        source_start_ = start.front();
        break;
      }
      CO_TRY(check_code(protocol::wire(fetched.error), "the source"));
      if (fetched.throttle > Duration::zero() && fetched.records.empty()) {
        co_await context_.sleep(fetched.throttle);
        if (copy_.phase() == PartitionCopy::Phase::stopped) co_return Errc::conflict;
        continue;
      }
      if (fetched.high_watermark < compared_to_) co_return Errc::conflict;
      pace_.charge(fetched.records.size(), context_.clock->now());
      source_end_ = fetched.high_watermark;
      CO_TRY_ASSIGN(source_batches_, whole_batches(fetched.records, source_end_, kNoLeaderEpoch));
      for (Bytes rest = source_batches_; !rest.empty();)
        fetched_to_ = BatchHeader::decode(take_batch(rest).data()).next_offset();
      if (fetched_to_ > from) co_return true;
      if (++empty_answers < kEmptyAnswersMax) continue;
      // Before Kafka 4.0, compaction could remove the last batch. Other topics may be waiting for the source's bucket.
      if (!fetched.records.empty() || !copy_.is_compacted() || has_no_gaps_)
        co_return Error{Errc::io, "the source returns no records at offset " + text_of(from)};
      fetched_to_ = source_end_;
      co_return true;
    }
    co_return false;
  }

  // The copy's own compaction, or the log start, may have removed the record and its tombstone meanwhile.
  Task<Status> confirm(Offset lost) const {
    CO_TRY_ASSIGN(const ReadResponse own, co_await read(lost));
    Bytes batches = Bytes::copy_of(own.batches);
    if (batches.empty() || lost < source_start_) co_return Errc::conflict;
    CO_TRY_ASSIGN(const std::vector<protocol::Record> records, protocol::read_batch(take_batch(batches)));
    co_return std::ranges::count(records, lost, &protocol::Record::offset) != 0 ? ok() : Errc::conflict;
  }

  const Context& context_;
  Source& source_;
  Pace& pace_;
  const PartitionCopy& copy_;
  SourcePartition at_source_;
  bool has_no_gaps_ = false;  // as in Millrace, which also tiers compacted topics
  BrokerId leader_ = kNoBroker;
  Offset compared_to_{0};
  Offset source_start_{0}, source_end_ = kNoOffset;
  Offset fetched_to_ = kNoOffset;
  Bytes source_batches_;  // the rest of the last response
};

}  // namespace

Task<Result<std::optional<Offset>>> check_keys(const Context& context, Source& source, Pace& pace,
                                               std::shared_ptr<const PartitionCopy> copy) {
  KeyCheck check(context, source, pace, *copy);
  co_return co_await check.run();
}

}  // namespace millrace::mirror
