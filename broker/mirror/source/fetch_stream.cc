#include "broker/mirror/source/fetch_stream.h"

#include <algorithm>
#include <utility>

#include "broker/protocol/batch_header.h"

namespace millrace::mirror {
namespace {

// Of the fields that precede the records of a partition. They are long only if they list aborted transactions.
constexpr size_t kFieldsBytesUsual = 256, kFieldsBytesMax = 1 << 20;

}  // namespace

static_assert(protocol::FetchRequest::kMinVersion == 4 && protocol::FetchRequest::kMaxVersion == 18,
              "compare the fields that this file reads with protocol/schemas/fetch.schema");

FetchStream::~FetchStream() {
  if (!has_ended_) connection_.close();
}

Bytes FetchStream::take(size_t bytes) {
  const Bytes all = std::exchange(buffer_, {});
  // A large batch must not stay in memory for the few bytes that follow it.
  const Bytes rest = all.slice(bytes, all.size() - bytes);
  buffer_ = bytes > kPartBytes ? Bytes::copy_of(rest.view()) : rest;
  return all.slice(0, bytes);
}

// Afterwards the buffer has that many bytes, or the whole rest of the response.
io::Task<Status> FetchStream::fill(size_t bytes) {
  if (buffer_.size() >= std::min(bytes, left())) co_return ok();
  const size_t more_min = std::min(bytes, left()) - buffer_.size();
  const size_t more_max = std::min(std::max(bytes, kPartBytes), left()) - buffer_.size();
  io::Task<Result<Bytes>> reading = connection_.read_more(buffer_.view(), more_min, more_max);
  buffer_ = {};
  CO_TRY_ASSIGN(buffer_, co_await reading);
  co_return ok();
}

Status FetchStream::consume(const protocol::Reader& reader) {
  if (!reader.ok()) return connection_.codec().explained(reader.status().error());
  take(buffer_.size() - reader.remaining());
  return ok();
}

// Reads the length of an array or of records, which may reach beyond the buffer. Null counts as empty.
size_t FetchStream::read_length(protocol::Reader& reader) const {
  const int64_t told = is_flexible() ? int64_t{reader.unsigned_varint()} - 1 : reader.int32();
  const auto length = static_cast<size_t>(std::max<int64_t>(told, 0));
  if (told < -1 || length > reader.remaining() + connection_.unread_bytes())
    reader.fail("has a field longer than itself");
  return reader.ok() ? length : 0;
}

io::Task<Result<protocol::FetchResponse>> FetchStream::open(const protocol::FetchRequest& request) {
  constexpr size_t kBytesOfPartition = 512;  // besides its records
  for (const auto& one : request.topics) at_.answers_left += one.partitions.size();
  const size_t bytes_max =
      static_cast<size_t>(request.max_bytes) + kBatchBytesMax + kBytesOfPartition * at_.answers_left;
  kafka_client::RequestCodec& codec = connection_.codec();
  const Duration timeout = codec.timeout() + std::chrono::milliseconds(request.max_wait_ms);
  CO_TRY_ASSIGN(OutputChain frame, codec.encode(request, version_));
  CO_TRY_ASSIGN(buffer_, co_await connection_.exchange(std::move(frame), timeout, admin::Link::Reading::in_parts));
  CO_TRY(co_await fill(kFieldsBytesUsual));

  protocol::Reader reader(buffer_);
  if (left() > bytes_max) reader.fail("is larger than the request allows");
  if (reader.int32() != codec.correlation_id()) reader.fail("answers another request");
  if (is_flexible()) reader.skip_tags();
  protocol::FetchResponse response;
  response.throttle_time_ms = reader.int32();
  if (version_ >= 7) {
    response.error_code = reader.int16();
    response.session_id = reader.int32();
  }
  at_.topics_left = read_length(reader);
  if (at_.topics_left > at_.answers_left) reader.fail("has more topics than the request");
  CO_TRY(consume(reader));
  codec.set_throttle(response.throttle_time_ms);
  co_return response;
}

void FetchStream::read_topic(protocol::Reader& reader) {
  --at_.topics_left;
  at_.is_in_topic = true;
  if (version_ <= 12) topic_ = reader.string(is_flexible());
  if (version_ >= 13) topic_id_ = reader.uuid();
  at_.partitions_left = read_length(reader);
  if (at_.partitions_left > at_.answers_left) return reader.fail("has more partitions than the request");
  at_.answers_left -= at_.partitions_left;
}

void FetchStream::read_partition(protocol::Reader& reader) {
  --at_.partitions_left;
  at_.is_in_partition = true;
  partition_.partition_index = reader.int32();
  partition_.error_code = reader.int16();
  partition_.high_watermark = reader.int64();
  partition_.last_stable_offset = reader.int64();
  if (version_ >= 5) partition_.log_start_offset = reader.int64();
  protocol::read_struct_array(reader, is_flexible(), true, version_, partition_.aborted_transactions);
  if (version_ >= 11) partition_.preferred_read_replica = reader.int32();
  records_left_ = read_length(reader);
}

void FetchStream::read_up_to_records(protocol::Reader& reader) {
  if (std::exchange(at_.is_in_partition, false) && is_flexible()) reader.skip_tags();
  while (at_.partitions_left == 0) {
    if (std::exchange(at_.is_in_topic, false) && is_flexible()) reader.skip_tags();
    if (at_.topics_left == 0) break;
    read_topic(reader);
  }
  if (at_.partitions_left != 0) {
    read_partition(reader);
  } else {
    if (is_flexible()) reader.skip_tags();
    if (!reader.at_end() || connection_.unread_bytes() != 0) reader.fail("has bytes after its last field");
  }
}

io::Task<Result<bool>> FetchStream::next_partition() {
  while (records_left_ > buffer_.size()) {
    records_left_ -= take(buffer_.size()).size();
    CO_TRY(co_await fill(std::min(records_left_, kPartBytes)));
  }
  take(std::exchange(records_left_, 0));
  const Position before = at_;
  for (size_t bytes = kFieldsBytesUsual;; bytes *= 4) {
    CO_TRY(co_await fill(bytes));
    protocol::Reader reader(buffer_);
    at_ = before;
    read_up_to_records(reader);
    if (!reader.ok() && connection_.unread_bytes() != 0 && bytes < kFieldsBytesMax) continue;
    CO_TRY(consume(reader));
    break;
  }
  has_ended_ = !at_.is_in_partition;
  CO_TRY(co_await fill(protocol::kBatchHeaderBytes));
  co_return !has_ended_;
}

size_t FetchStream::batch_bytes_at(size_t at) const {
  if (std::min(buffer_.size(), records_left_) < at + protocol::kBatchHeaderBytes) return 0;
  const auto header = protocol::BatchHeader::decode(buffer_.data() + at);
  const bool is_whole = header.is_plausible() && header.total_bytes() <= std::min(records_left_ - at, kBatchBytesMax);
  return is_whole ? header.total_bytes() : 0;
}

// The header of the following batch always stays in the buffer, for next_batch_bytes().
io::Task<Result<FetchStream::Part>> FetchStream::next_part() {
  CO_TRY(co_await fill(next_batch_bytes() + protocol::kBatchHeaderBytes));
  Part part;
  size_t size = 0;
  while (const size_t bytes = batch_bytes_at(size)) {
    if (buffer_.size() < std::min(size + bytes + protocol::kBatchHeaderBytes, records_left_)) break;
    part.end = protocol::BatchHeader::decode(buffer_.data() + size).next_offset();
    size += bytes;
  }
  part.records = size == 0 ? buffer_.slice(0, std::min(buffer_.size(), records_left_)) : take(size);
  records_left_ -= size;
  co_return part;
}

}  // namespace millrace::mirror
