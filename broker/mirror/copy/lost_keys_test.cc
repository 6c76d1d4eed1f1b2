#include "broker/mirror/copy/lost_keys.h"

#include <gtest/gtest.h>

#include "broker/base/strings.h"

namespace millrace::mirror {
namespace {

// Each word is a record: its key, and then "-" if the source has dropped it, "0" for a tombstone, and "t" if it is in
// the transaction. The words "commit" and "abort" end the transaction. Returns the lost record's offset, or -1.
int64_t lost_in(const std::string& log, size_t keys_max = LostKeys::kKeysMax) {
  for (std::optional<uint64_t> from = 0; from;) {
    LostKeys keys(*from, keys_max);
    Offset offset{0};
    for (const std::string_view word : split(log, ' ')) {
      const auto has = [&](char mark) { return word.find(mark, 1) != std::string::npos; };
      if (word == "commit" || word == "abort") {
        keys.end_transaction(ProducerId{1}, word == "commit");
      } else {
        protocol::Record record{offset, 0, Bytes::copy_of(word.substr(0, 1)), Bytes::copy_of("v"), {}};
        if (has('0')) record.value.reset();
        keys.add(record, has('t') ? ProducerId{1} : kNoProducerId, has('-'));
      }
      offset = offset.next();
    }
    if (const std::optional<Offset> lost = keys.finish()) return lost->value();
    from = keys.next_hash();
  }
  return -1;
}

TEST(LostKeys, a_dropped_record_needs_a_later_one_of_its_key) {
  EXPECT_EQ(lost_in("A- B A"), -1);
  EXPECT_EQ(lost_in("A- B A0-"), -1);
  EXPECT_EQ(lost_in("A- B- A"), 1);
  EXPECT_EQ(lost_in("A- A0- A-"), 2);
}

TEST(LostKeys, only_committed_records_count) {
  EXPECT_EQ(lost_in("A At- abort"), -1);
  EXPECT_EQ(lost_in("A- At commit"), -1);
  EXPECT_EQ(lost_in("A- At abort"), 0);
  EXPECT_EQ(lost_in("A- At"), 0);
  EXPECT_EQ(lost_in("B- At B A- commit"), 3);
  EXPECT_EQ(lost_in("At- A commit"), -1);
}

TEST(LostKeys, a_transaction_that_the_source_has_compacted_must_have_ended) { EXPECT_EQ(lost_in("B At- A"), 1); }

TEST(LostKeys, more_keys_than_fit_take_several_passes) {
  const std::string keys = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  for (size_t lost = 0; lost <= keys.size(); ++lost) {
    std::string dropped, later;
    for (size_t i = 0; i < keys.size(); ++i) {
      dropped += keys.substr(i, 1) + "- ";
      if (i != lost) later += keys.substr(i, 1) + " ";
    }
    EXPECT_EQ(lost_in(dropped + later + "A0", 4), lost == 0 || lost == keys.size() ? -1 : static_cast<int64_t>(lost));
  }
}

}  // namespace
}  // namespace millrace::mirror
