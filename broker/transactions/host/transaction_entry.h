#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/metadata/image/image_store.h"
#include "broker/protocol/messages/add_partitions_to_txn.h"
#include "broker/server/peer_requests.h"
#include "broker/server/transaction_gate.h"
#include "broker/transactions/host/peer_batches.h"

namespace millrace::transactions {

// All pointers are borrowed and outlive the loop's tasks.
struct TransactionEntryOptions {
  const Clock* clock = nullptr;
  io::EventLoop* loop = nullptr;  // does all the work
  const metadata::ImageStore* images = nullptr;
  server::PeerRequests* peers = nullptr;
  bool verifies = true;  // transaction.partition.verification.enable, until set_verifies()
};

// Asks the coordinators of transactions with AddPartitionsToTxn. One request may have several transactions. Asks again
// while the coordinator moves, loads, or ends the producer's last transaction, so that clients seldom learn of that.
// After kPatience the client gets an error at which it tries again. Outlives the loop's tasks; entries that wait when
// the loop stops are not answered.
class TransactionEntry final : public server::TransactionGate {
 public:
  static constexpr std::chrono::milliseconds kPatience{1'000};
  static constexpr std::chrono::milliseconds kRequestTimeout{1'500};  // longer than a coordinator waits for markers
  static constexpr std::chrono::milliseconds kPause{20};              // between two attempts
  static constexpr int kEntriesMax = 100'000;                         // further ones are refused at once

  explicit TransactionEntry(TransactionEntryOptions options);

  // Codes for partitions of __consumer_offsets are meant for TxnOffsetCommit, all others for Produce. Answers within
  // kPatience and kRequestTimeout.
  void enter(Entry entry, Done done) override;
  void set_verifies(bool verifies) { verifies_ = verifies; }  // any thread

 private:
  struct Waiting {
    std::shared_ptr<const Entry> entry;
    std::shared_ptr<const Done> done;
    TimePoint until;
    const std::string& key() const { return entry->transactional_id; }
  };
  using Response = protocol::AddPartitionsToTxnResponse;

  void find_coordinator(Waiting waiting);
  void send_batch(BrokerId coordinator, std::vector<Waiting> batch);
  void take_answer(std::vector<Waiting> batch, const Result<Response>& answer);
  void settle(Waiting waiting, std::vector<protocol::ErrorCode> codes);
  void settle_all(Waiting waiting, protocol::ErrorCode code);

  const TransactionEntryOptions options_;
  std::atomic<bool> verifies_{options_.verifies};
  std::atomic<int> entries_{0};
  PeerBatches<Waiting> batches_;
  PeerPauses<Waiting> pauses_;
};

}  // namespace millrace::transactions
