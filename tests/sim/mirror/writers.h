#pragma once

#include <set>

#include "tests/sim/mirror/site.h"

namespace millrace::sim {

// The producers of the switched topic in one cluster. They try to write all the time, also while the other cluster is
// the primary. A term is a time in which this cluster is the primary, from one promotion to the next.
class Writers {
 public:
  explicit Writers(Site& site) : site_(site), world_(site.world()) {}

  void start(const Writers& others);  // on World::timers
  void stop() { is_stopping_ = true; }
  bool have_stopped() const;

  void begin_term() { ++term_; }
  void note_force() { forced_.insert(term_); }  // the current term ends with a forced promotion
  // The offset after the newest acknowledged record of the idempotent producer of a partition.
  int64_t acknowledged_end(int32_t partition) const { return producers_.at(static_cast<size_t>(partition)).end; }

  // Between two steps, after the last switch. `log` is the primary's. `saved` are the logs of the partition in the
  // topics in which this cluster has saved records.
  void expect_records(int32_t partition, const ReplicaLog& log, const std::vector<ReplicaLog>& saved) const;

 private:
  using Work = PatientClient::Work;
  struct Written {
    int32_t partition = 0;
    int64_t offset = -1;
    std::string value;
    int first_term = 0, last_term = 0;  // when it was first sent, and acknowledged
    bool is_committed = true;           // as the producer was told
  };
  struct Identity {
    std::optional<std::string> transactional_id{};
    int64_t id = -1;
    int16_t epoch = 0;
  };
  struct Producer {
    int64_t id = -1, end = 0;  // of the newest acknowledged record
  };

  Work write_records(int32_t partition, const Writers& others);
  Work write_transactions();
  io::Task<int16_t> produce(PatientClient& client, Identity who, int32_t sequence, Written& record);
  Written next_record(int32_t partition);

  Site& site_;
  World& world_;
  bool is_stopping_ = false;
  int term_ = 0;
  std::set<int> forced_;
  int64_t values_ = 0;
  std::vector<Producer> producers_ = std::vector<Producer>(kSwitchedPartitions);
  std::vector<Written> acknowledged_;
  std::set<std::string> uncommitted_;  // values of the transactions for which no commit was sent
  std::list<Work> running_;
};

}  // namespace millrace::sim
