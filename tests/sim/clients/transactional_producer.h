#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "tests/sim/clients/kafka_client.h"
#include "tests/sim/ledger.h"
#include "tests/sim/truth.h"

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/protocol/messages/end_txn.h"

namespace millrace::sim {

class Cluster;

// A producer whose transactions each write one record to every partition of the ledger and commit one offset. Ends some
// of them with an abort, and gives up a transaction at its first error: then it takes the next epoch, which aborts what
// it had begun. If topics come and go, a transaction also writes to each new one. On World::timers.
class TransactionalProducer {
 public:
  // Clients of Apache Kafka 4 get an epoch for each transaction; older ones add partitions themselves.
  enum class Way : uint8_t { own_epochs, old };

  TransactionalProducer(Cluster& cluster, Ledger& ledger, int64_t number, Way way);
  void start() { step(); }
  bool is_done() const { return !in_transaction_; }
  int64_t number() const { return number_; }
  std::string group() const { return "ledger-" + std::to_string(number_); }
  void lose(BrokerId broker, bool silently) { client_.lose(broker, silently); }

 private:
  void step();
  void again(int64_t after_ms);
  void give_up(const std::string& what, int16_t error);
  void find(int8_t key_type, const std::string& key, BrokerId& coordinator);
  void take_epoch();
  void begin();
  void add_partitions();
  void add_offsets();
  void write(int32_t partition);
  void write_to_new_topic();
  void produce(const Place& place, int32_t sequence, std::function<void()> then);
  void send_record(const Place& place, int32_t sequence, std::function<void(int16_t error)> done);
  void abort_during_write();
  protocol::EndTxnRequest end_request(bool commits) const;
  void commit_offset();
  void end(bool commits);
  void set_epoch(int64_t id, int16_t epoch);

  Cluster& cluster_;
  Ledger& ledger_;
  KafkaClient client_;
  const int64_t number_;
  const Way way_;
  const std::string name_;
  BrokerId coordinator_ = kNoBroker, group_coordinator_ = kNoBroker;
  int64_t id_ = -1, last_id_ = -1;  // the second stays when the producer gives up
  int16_t epoch_ = -1;
  std::array<int32_t, Ledger::kPartitions> sequences_{};
  int64_t transaction_ = 0;
  std::string new_topic_;        // of this transaction; empty: none
  std::set<Uuid> visited_;       // It writes to each of them once, because a later marker would hide a missing one.
  bool in_transaction_ = false;  // or what it left open may not be aborted yet
};

}  // namespace millrace::sim
