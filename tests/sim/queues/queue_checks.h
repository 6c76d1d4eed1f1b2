#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/queues/queue_config.h"
#include "tests/sim/queues/source_log.h"
#include "tests/sim/queues/state_log.h"

#include "broker/protocol/error_code.h"
#include "broker/protocol/record_batch.h"

namespace millrace::sim {

enum class AcknowledgeType : int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

// An offset that a member has acquired, and its answer.
struct Delivery {
  int64_t offset = 0;
  int32_t epoch = 0;  // of the batch
  int count = 0;
  AcknowledgeType answer = AcknowledgeType::gap;
};

// Checks the promises of one share partition against what clients send and receive. It knows nothing of the brokers'
// share state. docs/internals/simulation.md lists the promises.
class QueueChecks {
 public:
  using Request = StateLog::Request;

  QueueChecks(Cluster& cluster, const QueueConfig& config, const StateLog& state, SourceLog log)
      : cluster_(cluster), config_(config), state_(state), log_(std::move(log)) {}

  SourceLog& log() { return log_; }

  void delivered(const Request& fetch, const Delivery& delivery, const protocol::Record& record);
  void fetch_answered(const Request& fetch);
  void fetch_begun() { ++open_fetches_; }
  void fetch_failed(const Request& fetch, bool may_have_arrived);
  void acknowledging(const std::vector<Delivery>& deliveries);
  void acknowledged(const Request& request, const std::vector<Delivery>& deliveries, protocol::ErrorCode error);
  void letter_read(int64_t offset, const protocol::Record& letter);
  void start_described(int64_t start);
  void given_up(const Place& place, int64_t from);  // in any partition

  // Members renew the lock of the next new record until they have received records far beyond it.
  void stick() { stuck_ = kNextRecord; }
  bool is_stuck(int64_t offset) const { return stuck_ == offset; }
  bool has_stuck_record() const { return stuck_.has_value(); }

  bool is_drained() const { return start_ >= 0 && start_ == log_.end(); }
  void verify();  // once the partition is drained and all dead letters are read
  std::string describe() const;
  void violation(const std::string& check, int64_t offset, const std::string& what) const;

 private:
  static constexpr int64_t kNextRecord = -1;
  using RecordId = std::pair<int64_t, int32_t>;  // with the leader epoch, because offsets can be reused

  struct Release {
    Timestamp sent_ms = 0;
    int count = 0;
    StateLog::Promise promise;
  };
  struct Fate {
    std::string value;
    int count = 0;                 // the highest
    int accepts = 0, rejects = 0;  // that may have taken effect
    std::optional<StateLog::Promise> accepted, first_delivered;
    std::optional<Release> released;
  };
  // A fetch without an answer may have used up a delivery of any record.
  struct LostFetch {
    BrokerId broker;
    TimePoint given_up{};
    Timestamp until = INT64_MAX;  // when the broker has certainly dealt with it
  };

  void check_content(const Stored& stored, const protocol::Record& record);
  void check_delay(const Stored& stored);
  void check_backoff(const Delivery& delivery, const Fate& fate);
  void check_order(const Request& fetch, const Stored& stored);
  void verify_letters(const Stored& record, const std::set<std::string>& values);
  const Fate& fate_of(const Stored& record) const;
  bool may_have_failed(const Stored& record) const;  // by a rejection or at the delivery limit
  bool needs_no_delivery(const Stored& record) const;
  bool may_be_finished(const Stored& record) const;
  void report_loss(const Stored& record) const;

  Cluster& cluster_;
  const QueueConfig& config_;
  const StateLog& state_;
  SourceLog log_;
  std::map<RecordId, Fate> fates_;
  std::map<std::string, std::set<RecordId>> by_key_;
  std::map<int64_t, std::set<std::string>> letters_;  // the copied values, by source offset; "" without a copy
  std::vector<LostFetch> lost_fetches_;
  int open_fetches_ = 0;
  int64_t start_ = -1;  // as last described
  int64_t checked_below_ = 0;
  std::optional<int64_t> stuck_;
  bool has_ended_ = false;
};

// A share group as its members share it.
struct Queue {
  QueueConfig config;
  StateLog state;
  std::map<Place, QueueChecks> partitions{};
};

}  // namespace millrace::sim
