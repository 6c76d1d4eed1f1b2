#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/clients/kafka_client.h"
#include "tests/sim/clients/reader.h"
#include "tests/sim/truth.h"

#include "broker/base/strong_id.h"

namespace millrace::sim {

class Cluster;
class Crew;
class GroupMember;
class GroupTruth;
class HistoryClient;
class Ledger;
class OffsetsWatcher;
class PassingClient;
struct SimGroup;

// An idempotent producer of one partition, with up to three batches on their way. With acks=1 it starts over under
// another id when records are lost, as they may be.
class Producer {
 public:
  Producer(Cluster& cluster, Place place, int64_t number, bool all);
  void start() { step(); }
  // Everything that it has begun is acknowledged.
  bool is_done() const { return batches_.empty(); }
  const Place& place() const { return place_; }
  // Something that it began after `time` is acknowledged by all.
  bool is_served_since(TimePoint time) const { return !all_ || served_ > time; }
  int16_t last_error() const { return last_error_; }
  void lose(BrokerId broker, bool silently) { client_.lose(broker, silently); }

 private:
  struct Batch {
    int32_t sequence = 0;
    TimePoint begun{};
    Timestamp begun_ms = 0;
    std::vector<Value> values;
  };
  void step();
  void again(Duration after);
  void take_id();
  void send_all();
  Bytes encode(const Batch& batch) const;
  void answered(size_t which, int16_t error, int64_t offset, BrokerId broker);
  void flight_ended();

  Cluster& cluster_;
  KafkaClient client_;
  const Place place_;
  const int64_t number_;  // names it in values
  const bool all_;
  int64_t id_ = -1;  // the broker's name for it
  int32_t next_sequence_ = 0;
  int64_t next_value_ = 0;
  std::deque<Batch> batches_;  // not acknowledged
  size_t in_flight_ = 0;       // sent and not answered
  size_t acked_ = 0;           // of this flight, from the front
  bool failed_ = false;        // one of this flight
  bool refused_ = false;       // for a reason that passes: what was sent behind it has to be refused, too
  bool lost_ = false;          // the broker has forgotten what came before: start over
  int16_t last_error_ = 0;
  size_t known_in_ = 0;  // which history of the partition, since it has its id
  size_t sent_in_ = 0;   // the same, of this flight
  TimePoint served_{};   // when the last batch that is acknowledged was begun
};

// All clients of a run. On World::timers.
class Clients {
 public:
  explicit Clients(Cluster& cluster);
  ~Clients();
  // Creates the topics, with retries, then lets the others begin.
  void start();
  bool has_topics() const { return has_topics_; }
  const Ledger& ledger() const { return *ledger_; }  // only in a run with transactions
  const GroupTruth& group_truth() const { return *group_truth_; }
  bool are_done() const;
  // Readers have, and groups have committed it.
  std::string who_lacks(const Place& place, Offset below) const;
  // What clients with checks of their own have not found as it must be; empty: nothing.
  std::string unfinished_checks() const;
  // Readers of compacted topics know the newest record of each key.
  void compare_newest() const;
  // Who waits for an acknowledgement of anything begun after `time`: producers' partitions, groups.
  std::vector<std::string> waiting_since(TimePoint time) const;
  void lose(BrokerId broker, bool silently);
  // An election has given up records from that offset on, and with them what groups had there.
  void given_up(const Place& place, int64_t from);

 private:
  void create_topics();
  void find_a_coordinator();
  void begin();

  Cluster& cluster_;
  KafkaClient admin_;
  bool has_topics_ = false;
  std::vector<std::unique_ptr<Producer>> producers_;
  std::vector<std::unique_ptr<Reader>> readers_;
  std::vector<std::unique_ptr<HistoryClient>> history_clients_;
  const std::vector<SimGroup> groups_;
  const std::unique_ptr<GroupTruth> group_truth_;
  std::vector<std::unique_ptr<GroupMember>> members_;
  std::vector<std::unique_ptr<OffsetsWatcher>> watchers_;  // one for each group and broker
  std::unique_ptr<PassingClient> passing_;                 // null: nobody uses topics that come and go
  std::unique_ptr<Ledger> ledger_;                         // null: there are no transactions
  std::unique_ptr<Crew> crew_;                             // null: there is no group of KIP-848
};

}  // namespace millrace::sim
