#pragma once

#include <atomic>

#include "broker/app/group_host.h"
#include "broker/app/transaction_host.h"
#include "broker/replication/partition.h"
#include "broker/server/purgatory.h"

namespace millrace::app {

// Wakes the requests that wait for a partition.
class ProgressWaker final : public replication::PartitionListener {
 public:
  void on_progress(const replication::Partition& partition) override {
    if (purgatory) purgatory->wake(server::watch_key(&partition));
    if (GroupHost* host = groups.load(std::memory_order_acquire)) host->progress(partition);
    if (TransactionHost* host = transactions.load(std::memory_order_acquire)) host->progress(partition);
  }

  void on_opened() override {
    if (purgatory) purgatory->wake(server::kPartitionsOpened);
  }

  server::Purgatory* purgatory = nullptr;
  std::atomic<GroupHost*> groups{nullptr};
  std::atomic<TransactionHost*> transactions{nullptr};
};

}  // namespace millrace::app
