#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/clients/kafka_client.h"
#include "tests/sim/truth.h"

#include "broker/protocol/messages/fetch.h"

namespace millrace::sim {

class Cluster;
class TransactionalProducer;

// Transactions over the partitions of one topic and the offsets of groups, and a reader that checks them: all of a
// committed transaction is there, once, and nothing of an aborted one. If the outcome is unknown, all or nothing.
// The topic is not flushed, so of the transactions that a power cut may have hit it demands only that they end.
// On World::timers.
class Ledger {
 public:
  static constexpr const char* kTopic = "ledger";
  static constexpr int32_t kPartitions = 2;
  using Transaction = std::pair<int64_t, int64_t>;  // its producer, and its number there
  enum class Fate : uint8_t { unknown, committed, aborted };
  // What the reader has seen of a partition, without the markers.
  struct Log {
    std::map<int64_t, Stored> records;
    std::set<int64_t> aborted;  // offsets
  };

  explicit Ledger(Cluster& cluster);
  ~Ledger();
  void start();  // creates the topic first
  void set_fate(const Transaction& transaction, Fate fate);
  const std::map<Transaction, Fate>& fates() const { return fates_; }
  const Log& log(int32_t partition) const { return logs_.at(static_cast<size_t>(partition)); }
  // All transactions have ended, and a reader has found them as they must be.
  bool is_content() const { return has_looked_ && wrong_.empty(); }
  std::string wrong() const { return wrong_.empty() ? " the reader has not come to the end" : wrong_; }
  void lose(BrokerId broker, bool silently);

 private:
  void create_topic();
  void look();  // from the beginning
  void read(int32_t partition, int64_t from);
  void answered(int32_t partition, int64_t from, const Result<protocol::FetchResponse>& response);
  int64_t take(int32_t partition, int64_t from, const protocol::FetchResponse& response);
  void take_records(int32_t partition, const Bytes& batch, int64_t from);
  void remember(int32_t partition, const Bytes& batch, int64_t offset, bool is_aborted);
  void compare();
  void look_at_offsets(size_t producer);
  void end_look(std::string wrong);
  bool are_done() const;

  Cluster& cluster_;
  KafkaClient client_;
  std::vector<std::unique_ptr<TransactionalProducer>> producers_;
  std::map<Transaction, Fate> fates_;
  std::set<Transaction> doubtful_;  // begun while power cuts were possible
  std::array<Log, kPartitions> logs_;
  std::array<std::set<Transaction>, kPartitions> there_;  // by this look
  std::set<int64_t> aborted_producers_;                   // whose records are skipped now
  std::string wrong_;                                     // by the last look that has ended
  bool is_final_look_ = false, has_looked_ = false;       // begun after all transactions had ended
};

}  // namespace millrace::sim
