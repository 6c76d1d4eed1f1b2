// Tests of requests whose records are not in the page cache.

#include "broker/handlers/records/disk_wait.h"

#include <deque>

#include <gtest/gtest.h>

#include "broker/handlers/records/data_plane_test_support.h"
#include "broker/handlers/records/fetch_operation.h"
#include "broker/protocol/messages/fetch.h"
#include "broker/protocol/messages/list_offsets.h"
#include "broker/protocol/messages/measure_lag.h"

namespace millrace::server::handlers {
namespace {

class DiskWaitTest : public testing::DataPlaneTest, private io::DiskThreads {
 protected:
  DiskWaitTest() {
    services_.disk = this;
    create("t", 8);
  }

  void fill_and_evict(int32_t partitions, size_t record_bytes) {
    for (int32_t index = 0; index < partitions; ++index) {
      append("t", {std::string(record_bytes, 'x')}, index);
      ASSERT_TRUE(machine_.flusher.flush_now(*partition("t", index)));
      ASSERT_TRUE(partition("t", index)->enforce_retention());  // The next read verifies the records.
    }
    machine_.fs.evict();
    machine_.fs.on_disk_read([this](const std::string& path) {
      EXPECT_TRUE(is_on_disk_thread_) << path;
      EXPECT_FALSE(Mutex::is_any_held()) << path;
    });
  }
  void run_disk() {
    is_on_disk_thread_ = true;
    for (const auto& task : std::exchange(tasks_, {})) task();
    is_on_disk_thread_ = false;
    loop_->run_pending();
  }
  testing::Sent<protocol::FetchResponse> fetch(int32_t partitions, int32_t bytes_max = 50 << 20) {
    protocol::FetchRequest request;
    request.min_bytes = 1;
    request.max_bytes = bytes_max;
    request.session_epoch = -1;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    for (int32_t index = 0; index < partitions; ++index) {
      auto& asked = topic.partitions.emplace_back();
      asked.partition = index;
      asked.partition_max_bytes = 1 << 20;
    }
    return send<protocol::FetchResponse>(&run_fetch, protocol::ApiKey::fetch, 12, true, request);
  }
  static std::vector<bool> have_records(const testing::Sent<protocol::FetchResponse>& sent) {
    const protocol::FetchResponse response = sent.response();
    std::vector<bool> have;
    for (const auto& one : response.responses.at(0).partitions) {
      EXPECT_EQ(one.error_code, 0);
      EXPECT_EQ(one.high_watermark, 1);
      have.push_back(one.records.size() != 0);
    }
    return have;
  }
  testing::Sent<protocol::ListOffsetsResponse> search_by_time() {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().timestamp = 0;
    return send<protocol::ListOffsetsResponse>(&run_list_offsets, protocol::ApiKey::list_offsets, 7, true, request);
  }

  std::deque<std::function<void()>> tasks_;
  bool is_full_ = false;

 private:
  void post(Queue /*queue*/, std::function<void()> task) override { tasks_.push_back(std::move(task)); }
  bool is_full() const override { return is_full_; }

  bool is_on_disk_thread_ = false;
};

TEST_F(DiskWaitTest, a_fetch_waits_for_the_disk_although_it_asks_for_no_wait) {
  fill_and_evict(2, 100'000);
  const auto sent = fetch(2);
  EXPECT_FALSE(sent.is_answered());
  run_disk();
  EXPECT_EQ(have_records(sent), std::vector({true, true}));
  EXPECT_EQ(partition("t")->summary().traffic.reads, 1U);
  EXPECT_EQ(have_records(fetch(2)), std::vector({true, true}));
  EXPECT_TRUE(tasks_.empty());
}

TEST_F(DiskWaitTest, one_fetch_takes_a_limited_turn_at_the_disk) {
  fill_and_evict(6, 1'000'000);
  const auto sent = fetch(6);
  run_disk();
  EXPECT_EQ(have_records(sent), std::vector({true, true, true, true, false, false}));
}

TEST_F(DiskWaitTest, cached_partitions_do_not_displace_an_earlier_one_from_a_full_response) {
  fill_and_evict(1, 1'000);
  append("t", {std::string(1'000, 'x')}, 1);
  const auto sent = fetch(2, 10);
  run_disk();
  EXPECT_EQ(have_records(sent), std::vector({true, false}));
}

TEST_F(DiskWaitTest, a_disk_that_hangs_gives_an_empty_fetch_and_a_retriable_search) {
  fill_and_evict(1, 100);
  const auto fetched = fetch(1);
  is_full_ = true;
  const auto searched = search_by_time();
  EXPECT_EQ(tasks_.size(), 1U);
  scheduler_.run_for(kDiskWaitMax + std::chrono::seconds(1));
  EXPECT_EQ(have_records(fetched), std::vector({false}));
  EXPECT_EQ(searched.response().topics.at(0).partitions.at(0).error_code,
            protocol::wire(protocol::ErrorCode::request_timed_out));
  const uint64_t read_bytes = machine_.fs.read_bytes();
  run_disk();
  EXPECT_EQ(machine_.fs.read_bytes(), read_bytes);
}

TEST_F(DiskWaitTest, an_unreadable_block_is_an_error_for_the_client) {
  fill_and_evict(1, 100);
  machine_.fs.fail_reads_at("/data/t-0/00000000000000000000.log", 70);
  const auto sent = fetch(1);
  run_disk();
  EXPECT_EQ(sent.response().responses.at(0).partitions.at(0).error_code,
            protocol::wire(protocol::ErrorCode::kafka_storage_error));
}

TEST_F(DiskWaitTest, a_search_by_time_reads_on_a_disk_thread) {
  fill_and_evict(1, 100);
  const auto sent = search_by_time();
  EXPECT_FALSE(sent.is_answered());
  run_disk();
  const auto answer = sent.response().topics.at(0).partitions.at(0);
  EXPECT_EQ(answer.error_code, 0);
  EXPECT_EQ(answer.offset, 0);
}

TEST_F(DiskWaitTest, lag_is_measured_on_a_disk_thread) {
  fill_and_evict(1, 100);
  protocol::MeasureLagRequest request;
  auto& asked = request.partitions.emplace_back();
  asked.topic = "t";
  asked.offsets = {0};
  const auto sent =
      send<protocol::MeasureLagResponse>(&run_measure_lag, protocol::ApiKey::measure_lag, 0, true, request);
  EXPECT_FALSE(sent.is_answered());
  run_disk();
  EXPECT_EQ(sent.response().partitions.at(0).backlogs.at(0).bytes, static_cast<int64_t>(partition("t")->size_bytes()));
}

}  // namespace
}  // namespace millrace::server::handlers
