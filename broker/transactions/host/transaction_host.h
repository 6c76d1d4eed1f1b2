#pragma once

#include <functional>

#include "broker/machine/host/partition_host.h"
#include "broker/transactions/host/epoch_doubt.h"
#include "broker/transactions/host/marker_queue.h"
#include "broker/transactions/host/transaction_entry.h"
#include "broker/transactions/transaction_coordinator.h"

namespace millrace::transactions {

// All pointers are borrowed and outlive the host.
struct TransactionHostOptions {
  Clock* clock = nullptr;
  replication::PartitionManager* partitions = nullptr;
  io::EventLoop* loop = nullptr;        // loads partitions and runs the coordinator's timers
  io::EventLoop* peers_loop = nullptr;  // handles requests to other brokers
  server::PeerChannel* route = nullptr;
  const metadata::ImageStore* images = nullptr;
  TransactionConfig config;
  TransactionMetrics* metrics = nullptr;
  std::function<void(std::function<void(Result<ProducerId>)>)> take_producer_id;
  BrokerId self;
  std::function<bool()> knows_leaders;  // see control::LeaderKnowledge; empty: always
};

// A broker's part in transactions. Owns the coordinator and keeps it in step with the partitions of __transaction_state
// that this broker leads (machine::PartitionHost). The coordinator's epoch is the partition's leader epoch. Also owns
// the requests to other brokers, coordinators and partition leaders alike. Outlives the tasks of its loops.
class TransactionHost {
 public:
  explicit TransactionHost(TransactionHostOptions options);

  TransactionCoordinator& coordinator();
  server::TransactionGate& gate() { return gate_; }
  void set_verifies(bool verifies) { gate_.set_verifies(verifies); }
  void apply(const metadata::ImagePointer& image);  // see machine::PartitionHost::apply()
  void progress(const replication::Partition& partition) { host_.progress(partition); }
  void stop() { host_.stop(); }

 private:
  class Coordinator;
  EpochDoubt doubt_;
  server::PeerRequests peers_;
  MarkerQueue markers_;
  TransactionEntry gate_;
  Coordinator* coordinator_ = nullptr;  // owned by host_
  machine::PartitionHost host_;
};

}  // namespace millrace::transactions
