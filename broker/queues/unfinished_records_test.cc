#include "broker/queues/unfinished_records.h"

#include <map>
#include <tuple>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_random.h"

namespace millrace::queues {

namespace {

using StoredFields = std::map<Offset, std::tuple<uint8_t, Failure, Timestamp>>;

StoredFields stored_fields_of(UnfinishedRecords& records) {
  StoredFields all;
  for (const UnfinishedRecord& one : records.from(Offset(0))) {
    if (one.state != RecordState::finished) all[one.offset] = {one.deliveries, one.failure, one.due};
  }
  return all;
}

TEST(UnfinishedRecords, a_run_continues_across_blocks_with_and_without_failures) {
  UnfinishedRecords records;
  for (int64_t offset = 60; offset < 200; ++offset) records.append(Offset(offset)).due = offset;
  UnfinishedRecord& failed = records.append(Offset(200));
  failed.deliveries = 1;
  failed.due = 3;
  records.note_change(failed);
  EXPECT_EQ(records.take_changes().at(0).data.text(), std::string_view("\x78\x98\x02\0\0\0\0\x02\x02\0\x06", 11));
}

TEST(UnfinishedRecords, the_largest_page_is_written_again_as_it_was_loaded) {
  UnfinishedRecords records, loaded;
  for (int64_t offset = 0; offset < UnfinishedRecords::kPageOffsets; ++offset) {
    UnfinishedRecord& record = records.append(Offset(offset));
    record.deliveries = INT8_MAX;
    record.failure = Failure::exhausted;
    record.due = INT64_MAX - offset;
    records.note_change(record);
  }
  const coordinator::SharePage page = records.take_changes().at(0);
  ASSERT_TRUE(loaded.load(page, Offset(INT64_MAX)).has_value());
  EXPECT_EQ(stored_fields_of(loaded), stored_fields_of(records));
  loaded.note_change(*loaded.find(Offset(0)));
  EXPECT_EQ(loaded.take_changes().at(0), page);
}

TEST(UnfinishedRecords, scattered_records_are_found_and_stored) {
  io::sim::SimRandom random(1);
  const auto below = [&](int64_t bound) { return static_cast<int64_t>(random.below(static_cast<uint64_t>(bound))); };
  UnfinishedRecords records;
  StoredFields model;
  std::map<int64_t, Bytes> pages;
  Offset end(0);
  for (int round = 0; round < 100; ++round) {
    end = end.next(below(2) * below(300));
    for (int64_t left = 1 + below(300); left > 0; --left, end = end.next()) {
      UnfinishedRecord& record = records.append(end);
      records.set_state(record, RecordState::available);
      records.note_change(record);
      model[end] = {};
    }
    for (int step = 0; step < 200; ++step) {
      const Offset offset = end.next(10 - below(1 + below(2) * 500 + below(2) * end.value()));
      ASSERT_EQ(records.find(offset) != nullptr, model.contains(offset));
      const auto next = model.lower_bound(offset);
      if (next == model.end()) continue;
      const Offset found = records.from(offset).front().offset;
      ASSERT_TRUE(offset <= found && found <= next->first);
      ASSERT_EQ(records.first_available()->offset, model.begin()->first);
      UnfinishedRecord& record = *records.find(next->first);
      ASSERT_EQ(record.offset, next->first);
      if (below(100) == 0) {
        next->second = {++record.deliveries, Failure::none, record.due = below(2)};
        records.note_change(record);
      } else {
        records.set_state(record, RecordState::finished);
        model.erase(next);
      }
    }
    records.erase_finished();
    for (const coordinator::SharePage& page : records.take_changes()) pages[page.index] = page.data;
    UnfinishedRecords loaded;
    for (const auto& [index, data] : pages) ASSERT_TRUE(loaded.load({index, data}, end).has_value());
    ASSERT_EQ(stored_fields_of(loaded), model);
  }
}

}  // namespace

}  // namespace millrace::queues
