#pragma once

#include <atomic>

#include "broker/groups/host/group_host.h"
#include "broker/replication/partition.h"
#include "broker/server/purgatory.h"
#include "broker/transactions/host/transaction_host.h"

namespace millrace::server {

// Wakes the requests that wait for a partition.
class ProgressWaker final : public replication::PartitionListener {
 public:
  void on_progress(const replication::Partition& partition) override {
    if (purgatory) purgatory->wake(watch_key(&partition));
    if (coordinator::GroupHost* host = groups.load(std::memory_order_acquire)) host->progress(partition);
    if (millrace::transactions::TransactionHost* host = transactions.load(std::memory_order_acquire))
      host->progress(partition);
  }

  void on_opened() override {
    if (purgatory) purgatory->wake(kPartitionsOpened);
  }

  Purgatory* purgatory = nullptr;
  std::atomic<coordinator::GroupHost*> groups{nullptr};
  std::atomic<millrace::transactions::TransactionHost*> transactions{nullptr};
};

}  // namespace millrace::server
