#include "broker/storage/batch/batch_check.h"

#include "broker/base/crc32c.h"
#include "broker/protocol/record_batch.h"
#include "broker/storage/batch/record_walk.h"

namespace millrace::storage {

namespace {

Error refused(std::string why) { return {Errc::invalid_record, std::move(why)}; }

// Decodes the header of a batch of the current format, and checks its sizes. Other bytes may follow the batch.
Result<protocol::BatchHeader> read_header(BytesView batch) {
  if (batch.size() < protocol::kBatchHeaderBytes) return refused("the batch ends inside its header");
  const protocol::BatchHeader header = protocol::BatchHeader::decode(batch.data());
  if (header.magic == 0 || header.magic == 1) return refused("the batch has an old message format");
  if (header.magic != protocol::kMagic)
    return Error{Errc::corrupt, "the batch has the unknown format " + std::to_string(header.magic)};
  if (header.length < static_cast<int32_t>(protocol::kBatchHeaderBytes - protocol::kLengthExcludes)) {
    return Error{Errc::corrupt, "the batch has the impossible length " + std::to_string(header.length)};
  }
  if (header.total_bytes() > batch.size()) return refused("the batch is incomplete");
  return header;
}

// Checks the fields that only a client can get wrong. Brokers assign the others.
Status check_structure(const protocol::BatchHeader& header, Transactional transactional) {
  if (header.record_count <= 0) return refused("a batch of " + std::to_string(header.record_count) + " records");
  if (int64_t{header.last_offset_delta} + 1 != header.record_count) {
    return refused("last offset delta " + std::to_string(header.last_offset_delta) + " with " +
                   std::to_string(header.record_count) + " records");
  }
  if (header.base_offset != Offset(0)) {
    return refused("base offset " + std::to_string(header.base_offset.value()) +
                   " in a batch of a client; it must be 0");
  }
  if (header.has(protocol::kControlBit)) return refused("a control batch from a client");
  if (header.has(protocol::kTransactionalBit) && transactional == Transactional::refused)
    return refused("a transactional batch outside a transaction");
  if (header.has(protocol::kTransactionalBit) && header.producer_id == kNoProducerId)
    return refused("a transactional batch without a producer");
  if (header.has(protocol::kDeleteHorizonBit)) return refused("a delete horizon from a client");
  if (header.producer_id > kNoProducerId &&
      (header.base_sequence < Sequence(0) || header.producer_epoch < ProducerEpoch(0))) {
    return refused("producer " + std::to_string(header.producer_id.value()) + " without epoch and sequence");
  }
  if (header.producer_id < kNoProducerId) return refused("a negative producer id");
  TRY(protocol::codec_of(header.attributes));
  return ok();
}

int64_t difference(Timestamp a, Timestamp b) {
  int64_t result;
  return __builtin_sub_overflow(a, b, &result) ? INT64_MAX : result;
}

bool is_too_late(Timestamp time, const LogConfig& config, Timestamp now_ms) {
  return time != kNoTimestamp && time > now_ms && difference(time, now_ms) > config.timestamp_after_ms_max;
}

bool is_too_early(Timestamp time, const LogConfig& config, Timestamp now_ms) {
  return time != kNoTimestamp && time < now_ms && difference(now_ms, time) > config.timestamp_before_ms_max;
}

Result<RecordFacts> walk_batch(const protocol::BatchHeader& header, BytesView batch, SchemaRule* schemas) {
  const BytesView payload = batch.subspan(protocol::kBatchHeaderBytes);
  TRY_ASSIGN(const protocol::Codec codec, protocol::codec_of(header.attributes));
  if (codec == protocol::Codec::none) return walk_records(payload, header.record_count, header.base_timestamp, schemas);
  TRY_ASSIGN(const auto records, protocol::Decompressor::open(codec, payload, protocol::kDecompressedBytesMax));
  return walk_records(*records, header.record_count, header.base_timestamp, schemas);
}

Status check_times(const RecordFacts& facts, const LogConfig& config, Timestamp now_ms) {
  if (config.timestamp_type == TimestampType::log_append_time) return ok();
  if (is_too_late(facts.timestamp_max, config, now_ms)) {
    return Error{Errc::invalid_timestamp, "a record's timestamp " + std::to_string(facts.timestamp_max) +
                                              " is too far in the future (message.timestamp.after.max.ms)"};
  }
  if (is_too_early(facts.timestamp_min, config, now_ms)) {
    return Error{Errc::invalid_timestamp, "a record's timestamp " + std::to_string(facts.timestamp_min) +
                                              " is too far in the past (message.timestamp.before.max.ms)"};
  }
  return ok();
}

Status check_size(size_t size, const LogConfig& config) {
  if (size > static_cast<size_t>(config.batch_bytes_max)) {
    return Error{Errc::message_too_large, "a batch of " + std::to_string(size) + " bytes, max.message.bytes is " +
                                              std::to_string(config.batch_bytes_max)};
  }
  if (size > static_cast<size_t>(config.segment_bytes_max)) {
    return Error{Errc::batch_larger_than_segment, "a batch of " + std::to_string(size) + " bytes, segment.bytes is " +
                                                      std::to_string(config.segment_bytes_max)};
  }
  return ok();
}

// Returns a batch with the same records in the topic's codec, and otherwise the same header. It may be larger.
Result<Bytes> recompress(protocol::BatchHeader header, const Bytes& records, const LogConfig& config) {
  const bool is_plain = *config.codec == protocol::Codec::none;
  TRY_ASSIGN(const Bytes payload,
             is_plain ? Result<Bytes>(records) : protocol::compress(*config.codec, records.view(), config.codec_level));
  TRY(check_size(protocol::kBatchHeaderBytes + payload.size(), config));
  header.attributes =
      static_cast<int16_t>((header.attributes & ~protocol::kCodecMask) | static_cast<int16_t>(*config.codec));
  return protocol::encode_batch(header, payload.view());
}

Status check_records(const RecordFacts& facts, const LogConfig& config, Timestamp now_ms) {
  if (config.compact && facts.keyless != 0) return refused("records of a compacted topic need a key");
  return check_times(facts, config, now_ms);
}

// Returns the records that caused the refusal. Reads all records again, so call it only for refused batches.
std::vector<int32_t> blame(const protocol::BatchHeader& header, BytesView batch, const LogConfig& config,
                           Timestamp now_ms, const Error& why) {
  const bool has_times = config.timestamp_type == TimestampType::create_time;
  const auto is_bad = [&](const RecordSeen& record) {
    if (why.code == Errc::invalid_record) return config.compact && !record.has_key;
    return has_times &&
           (is_too_late(record.timestamp, config, now_ms) || is_too_early(record.timestamp, config, now_ms));
  };
  const BytesView payload = batch.subspan(protocol::kBatchHeaderBytes);
  const Result<protocol::Codec> codec = protocol::codec_of(header.attributes);
  if (!codec) return {};
  if (*codec == protocol::Codec::none) {
    return find_bad_records(payload, header.record_count, header.base_timestamp, kBadRecordsMax, is_bad);
  }
  const auto records = protocol::Decompressor::open(*codec, payload, protocol::kDecompressedBytesMax);
  if (!records) return {};
  return find_bad_records(**records, header.record_count, header.base_timestamp, kBadRecordsMax, is_bad);
}

}  // namespace

Result<CheckedBatch> check_client_batch(Bytes batch, const LogConfig& config, Timestamp now_ms,
                                        std::vector<int32_t>* bad, Transactional transactional, SchemaRule* schemas) {
  TRY_ASSIGN(protocol::BatchHeader header, read_header(batch.view()));
  TRY(check_size(batch.size(), config));
  if (crc32c(batch.view().first(header.total_bytes()).subspan(protocol::kAttributesAt)) != header.crc)
    return Error{Errc::corrupt, "batch checksum"};
  // Check this after the checksum: a damaged length looks the same, and clients send corrupt batches again.
  if (header.total_bytes() < batch.size()) return refused("more than one batch for a partition");
  TRY(check_structure(header, transactional));
  const bool changes_codec = config.codec && static_cast<int>(*config.codec) != header.codec();
  Bytes records;  // only set to change the codec
  if (changes_codec) {
    TRY_ASSIGN(records, protocol::records_of(header, batch));
  }
  TRY_ASSIGN(const RecordFacts facts,
             changes_codec ? walk_records(records.view(), header.record_count, header.base_timestamp, schemas)
                           : walk_batch(header, batch.view(), schemas));
  if (facts.bytes_max > config.record_bytes_max && header.codec() != static_cast<int>(protocol::Codec::none)) {
    return refused("a record of " + std::to_string(facts.bytes_max) + " bytes, max.decompressed.message.bytes is " +
                   std::to_string(config.record_bytes_max));
  }
  if (Status checked = check_records(facts, config, now_ms); !checked) {
    if (bad != nullptr) *bad = blame(header, batch.view(), config, now_ms, checked.error());
    return std::move(checked).error();
  }
  if (schemas != nullptr) TRY(schemas->verdict(bad));

  const bool by_log_time = config.timestamp_type == TimestampType::log_append_time;
  const auto attributes = static_cast<int16_t>(by_log_time ? header.attributes | protocol::kTimestampTypeBit
                                                           : header.attributes & ~protocol::kTimestampTypeBit);
  const Timestamp max_timestamp = by_log_time ? now_ms : facts.timestamp_max;
  const bool is_corrected = attributes != header.attributes || max_timestamp != header.max_timestamp;
  header.attributes = attributes;
  header.max_timestamp = max_timestamp;
  if (changes_codec) {
    TRY_ASSIGN(batch, recompress(header, records, config));
  } else if (is_corrected) {
    std::byte* bytes = batch.mutable_data();
    store_big_endian(bytes + protocol::kAttributesAt, attributes);
    store_big_endian(bytes + protocol::kMaxTimestampAt, max_timestamp);
    store_big_endian(bytes + protocol::kCrcAt, crc32c(batch.view().subspan(protocol::kAttributesAt)));
  }
  return CheckedBatch{std::move(batch), facts.count, by_log_time ? now_ms : kNoTimestamp};
}

}  // namespace millrace::storage
