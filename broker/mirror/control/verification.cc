// Compares the copies with the source, batch by batch. The client holds the progress, so a new controller can go on.
#include <algorithm>

#include "broker/mirror/control/tasks.h"
#include "broker/mirror/source/batches.h"

namespace millrace::mirror {
namespace {

using protocol::BatchHeader;

struct Cursor {
  std::string topic;
  PartitionIndex partition{0};
  Offset from{0};
  Offset end = kNoOffset;  // of the partition's copy when its comparison began
  bool has_met_quota = false;
  int32_t refusals = 0;  // in a row, by a quota of the source

  static auto fields(auto& s) { return std::tie(s.topic, s.partition, s.from, s.end, s.has_met_quota, s.refusals); }
};

// The batches with records that one side has up to `end`. Their checksums have been verified.
struct Side {
  std::vector<BatchHeader> batches;
  Offset end;

  void add(const BatchHeader& header) {
    if (header.record_count != 0) batches.push_back(header);
    end = std::max(end, header.next_offset());
  }
};

class Verification {
 public:
  Verification(Watch& watch, Cursor cursor) : watch_(watch), source_(watch.context), cursor_(std::move(cursor)) {}

  Task<Result<Response>> run(const Selection& selection) {
    const TimePoint until = watch_.context.clock->now() + std::chrono::seconds(4);
    CO_TRY(co_await watch_.prepare(source_));
    CO_TRY_ASSIGN(const SourceView view, co_await source_.view(std::nullopt));
    const metadata::ImagePointer image = watch_.context.image();
    for (const MirroredTopic* const entry : topics_of(*image, watch_.name)) {
      const metadata::TopicImage* const topic = image->find_topic(entry->id);
      const bool is_copy = entry->stage == Stage::copying || (entry->stage == Stage::promoted && !entry->ends.empty());
      if (topic == nullptr || !is_copy || entry->name < cursor_.topic || !selection.has(entry->name)) continue;
      if (entry->name != cursor_.topic) cursor_ = {entry->name};
      const SourceTopic* const at_source = view.find(entry->name, entry->source_id);
      if (at_source == nullptr) response_.differences.push_back("The source no longer has topic " + entry->name + ".");
      const size_t own = entry->stage == Stage::promoted ? entry->ends.size() : topic->partitions.size();
      while (at_source != nullptr && index() < std::min(own, at_source->partitions.size())) {
        if (watch_.context.clock->now() >= until) {
          response_.cursor = metadata::encode_value(cursor_);
          co_return response_;
        }
        CO_TRY_ASSIGN(const bool is_done,
                      co_await compare_next(*entry, topic->partitions[index()].leader, at_source->partitions[index()]));
        if (!is_done) continue;
        const PartitionReport* const report = watch_.last_survey->find(entry->id, cursor_.partition);
        if (report != nullptr && report->halt == Halt::lost_tombstone)
          differ(report->problem);
        else if (entry->gaps_to(cursor_.partition) > Offset{0})
          response_.warnings.push_back("Partition " + name_of(entry->name, cursor_.partition) + ": " + kKeysUnchecked +
                                       ".");
        else if (report != nullptr && report->halt != Halt::none)
          response_.warnings.push_back("Topic " + entry->name +
                                       " has halted, and was compared only as far as it is copied.");
        cursor_ = {entry->name, cursor_.partition.next()};
        ++response_.partitions;
      }
    }
    for (std::string& line : deleted_copies(*image, watch_.name, selection))
      response_.warnings.push_back(std::move(line));
    const Mirror* const mirror = find_mirror(*image, watch_.name);
    auto& missing = mirror != nullptr && mirror->is_finished ? response_.warnings : response_.differences;
    for (const auto& each : watch_.skipped) {
      if (selection.has(each.first))
        missing.push_back(message_of({Errc::io, "Topic " + each.first + " is not copied: " + each.second + "."}));
    }
    co_return response_;
  }

 private:
  size_t index() const { return static_cast<size_t>(cursor_.partition.value()); }

  bool differ(const std::string& how) {
    response_.differences.push_back("Partition " + name_of(cursor_.topic, cursor_.partition) + ": " + how + ".");
    return true;
  }

  // Fails with would_block after it has waited for a quota.
  Task<Result<Fetched>> fetch(const SourceTopic::Partition& partition) {
    constexpr int32_t kRefusalsMax = 100;
    const SourcePartition asked{cursor_.topic, cursor_.partition, partition.epoch};
    CO_TRY_ASSIGN(Fetched fetched, co_await source_.fetch(partition.leader, asked, cursor_.from,
                                                          cursor_.has_met_quota ? 128 << 10 : 2 << 20));
    cursor_.refusals = fetched.throttle == Duration::zero() ? 0 : cursor_.refusals + 1;
    if (cursor_.refusals == 0) co_return fetched;
    if (cursor_.refusals > kRefusalsMax)
      co_return Error{Errc::timed_out, "a quota of the source prevents the verification"};
    cursor_.has_met_quota = true;
    co_await watch_.context.sleep(fetched.throttle);
    co_return Errc::would_block;
  }

  // Returns whether the partition is done. It reports only the first difference in each.
  Task<Result<bool>> compare_next(const MirroredTopic& entry, BrokerId leader,
                                  const SourceTopic::Partition& partition) {
    const ReadRequest request{entry.id, cursor_.partition, cursor_.from, true};
    CO_TRY_ASSIGN(const ReadResponse own,
                  co_await watch_.context.call<ReadResponse>(leader, Step::read, metadata::encode_value(request)));
    if (cursor_.end == kNoOffset)
      cursor_.end = entry.stage == Stage::promoted ? entry.ends[index()] : own.high_watermark;
    if (std::max(cursor_.from, own.log_start) >= std::min(cursor_.end, own.high_watermark)) co_return true;
    if (cursor_.from < own.log_start) {
      cursor_.from = own.log_start;
      co_return false;
    }
    const Result<Fetched> fetched = co_await fetch(partition);
    if (!fetched && fetched.error().code == Errc::would_block) co_return false;
    CO_TRY_ASSIGN(const Fetched data, fetched);
    if (data.error == protocol::ErrorCode::offset_out_of_range) {
      const std::vector<SourcePartition> asked{{cursor_.topic, cursor_.partition, partition.epoch}};
      CO_TRY_ASSIGN(const std::vector<Offset> start, co_await source_.offsets(partition.leader, asked, Bound::start));
      if (start.front() == kNoOffset) co_return Error{Errc::timed_out, "the source does not tell its offsets"};
      if (start.front() <= cursor_.from) co_return differ("the source ends before offset " + text_of(cursor_.from));
      cursor_.from = start.front();
      co_return false;
    }
    CO_TRY(check_code(protocol::wire(data.error),
                      "reading " + name_of(cursor_.topic, cursor_.partition) + " at the source"));
    co_return compare(own, data);
  }

  bool compare(const ReadResponse& own, const Fetched& data) {
    if (data.high_watermark <= cursor_.from) return differ("the source ends at offset " + text_of(data.high_watermark));
    Side here{{}, cursor_.from}, there{{}, cursor_.from};
    for (size_t at = 0; at + protocol::kBatchHeaderBytes <= own.batches.size(); at += protocol::kBatchHeaderBytes)
      here.add(BatchHeader::decode(as_bytes(own.batches).data() + at));
    const Result<Bytes> batches = whole_batches(data.records, data.high_watermark, kNoLeaderEpoch);
    if (!batches) return differ(message_of(batches.error()));
    for (size_t at = 0; at < batches->size();) {
      const BatchHeader header = BatchHeader::decode(batches->data() + at);
      if (const Status intact = check_checksum(header, batches->view().subspan(at)); !intact)
        return differ(message_of(intact.error()));
      there.add(header);
      at += header.total_bytes();
    }
    if (batches->empty() && own.is_compacted) there.end = data.high_watermark;
    const Offset end = std::min({here.end, there.end, cursor_.end});
    if (end <= cursor_.from) {
      constexpr int kEmptyAnswersMax = 4;  // the source may be reading its bucket
      return ++empty_answers_ > kEmptyAnswersMax &&
             differ("the source returns no records at offset " + text_of(cursor_.from));
    }
    empty_answers_ = 0;
    if (const std::string difference = merge(here.batches, there.batches, end, own); !difference.empty())
      return differ(difference);
    cursor_.from = end;
    return end == cursor_.end;
  }

  std::string merge(const std::vector<BatchHeader>& here, const std::vector<BatchHeader>& there, Offset end,
                    const ReadResponse& own) {
    for (auto a = here.begin(), b = there.begin();;) {
      const bool has_own = a != here.end() && a->base_offset < end,
                 has_other = b != there.end() && b->base_offset < end;
      if (!has_own && !has_other) return "";
      if (!has_other || (has_own && a->next_offset() <= b->base_offset)) {
        if (!own.is_compacted) return "only the copy has the batch at offset " + text_of(a->base_offset);
        ++a;
      } else if (!has_own || b->next_offset() <= a->base_offset) {
        if (b->base_offset >= own.cleaned_to)
          return "only the source has the batch at offset " + text_of(b->base_offset);
        ++b;
      } else if (a->base_offset == b->base_offset && a->crc == b->crc && a->length == b->length &&
                 (a->leader_epoch == b->leader_epoch || b->leader_epoch < LeaderEpoch{0})) {
        ++response_.batches;
        response_.bytes += static_cast<int64_t>(a->total_bytes());
        ++a;
        ++b;
        continue;
      } else {
        if (!own.is_compacted || !differ_by_compaction(*a, *b))
          return "the batches at offset " + text_of(b->base_offset) + " differ";
        const Offset passed = std::min(a->next_offset(), b->next_offset());
        if (a->next_offset() == passed) ++a;
        if (b->next_offset() == passed) ++b;
      }
      ++response_.compacted_batches;
    }
  }

  Watch& watch_;
  Source source_;
  Cursor cursor_;
  int empty_answers_ = 0;
  Response response_;
};

}  // namespace

Task<Result<Response>> verify(Watch& watch, Request request) {
  CO_TRY_ASSIGN(const Selection selection, selection_of(request));
  const Result<Cursor> cursor =
      request.cursor.empty() ? Cursor() : metadata::decode_value<Cursor>(request.cursor.view());
  if (!cursor || cursor->partition < PartitionIndex{0})
    co_return Error{Errc::invalid_argument, "the cursor is invalid"};
  Verification verification(watch, *cursor);
  co_return co_await verification.run(selection);
}

}  // namespace millrace::mirror
