// Tests of topics with a codec of their own (compression.type) and producers that use another.
#include <tuple>

#include "broker/protocol/record_batch.h"
#include "broker/storage/log/log_test_support.h"

namespace millrace::storage {
namespace {

using protocol::BatchHeader;
using protocol::Codec;

constexpr Codec kCodecs[] = {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd};
const Timestamp kNow = io::sim::SimClock::kStartWallMs;

// Returns three records as an idempotent producer sends them, including a key, a null and a header.
Bytes sent(Codec codec, const std::string& text = std::string(500, 'v')) {
  protocol::RecordBatchBuilder builder(codec);
  builder.producer(ProducerId{7}, ProducerEpoch{2}, Sequence{40});
  builder.add(kNow - 5, as_bytes("key"), as_bytes(text));
  builder.add(kNow - 9, std::nullopt, as_bytes("x"), {{as_bytes("name"), std::nullopt}});
  builder.add(kNow - 7, as_bytes("key"), std::nullopt);
  return builder.build();
}

// Returns the header fields that recompression does not change.
auto kept(const BatchHeader& header) {
  return std::tuple(header.base_offset, header.attributes & ~protocol::kCodecMask, header.last_offset_delta,
                    header.base_timestamp, header.max_timestamp, header.producer_id, header.producer_epoch,
                    header.base_sequence, header.record_count);
}

Bytes plain_records(const Bytes& batch) {
  return protocol::records_of(BatchHeader::decode(batch.data()), batch).value();
}

TEST(Recompression, each_codec_becomes_the_topics_and_all_else_is_kept) {
  for (const Codec from : kCodecs) {
    for (const Codec to : kCodecs) {
      SCOPED_TRACE(std::string(protocol::name(from)) + " to " + std::string(protocol::name(to)));
      const Bytes batch = sent(from);
      const Bytes before = Bytes::copy_of(batch.view());
      const auto checked = check_client_batch(batch, {.codec = to}, kNow);
      ASSERT_TRUE(checked) << checked.error().to_string();
      EXPECT_TRUE(batch == before);
      if (from == to) {
        EXPECT_EQ(checked->bytes.data(), batch.data()) << "what fits is not copied";
        continue;
      }
      const auto header = protocol::check_batch(checked->bytes.view());
      ASSERT_TRUE(header) << header.error().to_string();
      EXPECT_EQ(header->codec(), static_cast<int>(to));
      EXPECT_EQ(header->total_bytes(), checked->bytes.size());
      EXPECT_EQ(kept(*header), kept(BatchHeader::decode(before.data())));
      EXPECT_TRUE(plain_records(checked->bytes) == plain_records(before));
    }
  }
}

TEST(Recompression, a_topics_log_append_time_is_in_the_new_batch) {
  const auto checked = check_client_batch(
      sent(Codec::gzip), {.timestamp_type = TimestampType::log_append_time, .codec = Codec::lz4}, kNow);
  ASSERT_TRUE(checked);
  const BatchHeader header = protocol::check_batch(checked->bytes.view()).value();
  EXPECT_TRUE(header.has(protocol::kTimestampTypeBit));
  EXPECT_EQ(header.max_timestamp, kNow);
}

TEST(Recompression, a_batch_that_grows_beyond_a_limit_is_refused) {
  const Bytes small = sent(Codec::gzip, std::string(5000, 'v'));
  const auto size = static_cast<int32_t>(small.size());
  EXPECT_TRUE(check_client_batch(small, {.batch_bytes_max = size, .codec = Codec::gzip}, kNow));
  EXPECT_EQ(check_client_batch(small, {.batch_bytes_max = size, .codec = Codec::none}, kNow).error().code,
            Errc::message_too_large);
  EXPECT_EQ(check_client_batch(small, {.segment_bytes_max = size, .codec = Codec::none}, kNow).error().code,
            Errc::batch_larger_than_segment);
}

TEST(Recompression, a_codecs_level_decides_how_small_a_batch_becomes) {
  std::string text;
  for (int i = 0; i < 20'000; ++i) text += std::to_string(i * i % 7919) + (i % 3 == 0 ? "," : ";");
  const auto size = [&](Codec codec, std::optional<int> level) {
    return check_client_batch(sent(Codec::none, text), {.codec = codec, .codec_level = level}, kNow)
        .value()
        .bytes.size();
  };
  EXPECT_LT(size(Codec::gzip, 9), size(Codec::gzip, 1));
  EXPECT_LT(size(Codec::lz4, 12), size(Codec::lz4, std::nullopt));
  EXPECT_LT(size(Codec::zstd, 19), size(Codec::zstd, -100));
}

using RecompressionInLog = LogTest;

TEST_F(RecompressionInLog, a_producer_that_repeats_a_converted_batch_gets_its_first_offsets) {
  config_.codec = Codec::zstd;
  open();
  const auto batch = [] { return sent(Codec::gzip); };
  protocol::RecordBatchBuilder first;
  first.add(kNow, std::nullopt, as_bytes("before"));
  ASSERT_TRUE(log().append_as_leader(first.build(), kEpoch));
  EXPECT_EQ(log().append_as_leader(batch(), kEpoch).value().first_offset, Offset{1});
  const AppendInfo again = log().append_as_leader(batch(), kEpoch).value();
  EXPECT_TRUE(again.duplicate);
  EXPECT_EQ(again.first_offset, Offset{1});
  const auto records = protocol::read_batches(bytes_of(*read(0))).value();
  ASSERT_EQ(records.size(), 4u);
  EXPECT_EQ(records[3].offset, Offset{3});
}

}  // namespace
}  // namespace millrace::storage
