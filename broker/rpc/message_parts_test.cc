#include "broker/rpc/message_parts.h"

#include <gtest/gtest.h>

namespace millrace::rpc {
namespace {

std::vector<Bytes> parts_of(const std::string& head, const std::vector<std::string>& tail, size_t part_bytes) {
  Frame frame{.head = head, .tail = {}};
  for (const std::string& piece : tail) frame.tail.push_back(Bytes::copy_of(piece));
  std::vector<Bytes> parts;
  for (const Frame& part : PartWriter::split(std::move(frame), part_bytes)) {
    std::string text = part.head;
    for (const Bytes& piece : part.tail) text += piece.text();
    parts.push_back(Bytes::copy_of(text));
  }
  return parts;
}

TEST(MessageParts, a_frame_arrives_whole_with_its_last_part_whatever_their_size) {
  PartReader reader;
  for (size_t size = 1; size <= 16; ++size) {
    const std::vector<Bytes> parts = parts_of("head", {"first", "", "second"}, size);
    ASSERT_EQ(parts.size(), (15 + size - 1) / size);
    for (size_t i = 0; i + 1 < parts.size(); ++i) EXPECT_FALSE(reader.add(parts[i]).value());
    EXPECT_EQ(reader.add(parts.back()).value().value().text(), "headfirstsecond");
    EXPECT_EQ(reader.add(Bytes::copy_of("another message")).value().value().text(), "another message");
  }
}

TEST(MessageParts, parts_that_do_not_fit_together_are_refused) {
  const Bytes first = parts_of("0123456789", {}, 6).front();
  for (const Bytes& next : {first, parts_of("01234567", {}, 2).front(), Bytes::copy_of("another message")}) {
    PartReader reader;
    ASSERT_TRUE(reader.add(first));
    const auto joined = reader.add(next);
    ASSERT_FALSE(joined);
    EXPECT_EQ(joined.error().code, Errc::malformed);
  }
}

TEST(MessageParts, only_a_link_that_has_just_been_fast_gets_large_parts) {
  constexpr size_t kFrame = 1 << 20;
  PartWriter writer;
  TimePoint now = TimePoint() + std::chrono::hours(1);
  EXPECT_EQ(writer.part_bytes(100 * kFrame, now), PartWriter::kPartBytesMin);
  EXPECT_EQ(writer.part_bytes(kFrame, now), PartWriter::kPartBytesMin);
  for (int i = 0; i < 100; ++i) static_cast<void>(writer.part_bytes(kFrame, now));
  now += std::chrono::seconds(1);
  EXPECT_GE(writer.part_bytes(kFrame, now), kFrame);
  now += std::chrono::seconds(2);
  EXPECT_EQ(writer.part_bytes(kFrame, now), PartWriter::kPartBytesMin);
}

}  // namespace
}  // namespace millrace::rpc
