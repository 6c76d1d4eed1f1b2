#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "broker/io/event_loop.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/end_marker.h"
#include "broker/protocol/messages/find_transactions.h"
#include "broker/server/peer_requests.h"
#include "broker/transactions/commands.h"

namespace millrace::transactions {

// A transaction that is open in a partition that this broker leads.
struct OpenTransaction {
  std::string topic;
  PartitionIndex partition;
  protocol::TransactionEnd abort;                            // with only_from
  std::function<void(const protocol::TransactionEnd&)> end;  // It may fail silently.
};

// All pointers are borrowed and outlive the loop's tasks.
struct LostMarkersOptions {
  const Clock* clock = nullptr;
  io::EventLoop* loop = nullptr;  // does all the work
  const metadata::ImageStore* images = nullptr;
  server::PeerChannel* route = nullptr;
  // Passes each open transaction to its argument, on any thread.
  std::function<void(const std::function<void(OpenTransaction)>&)> list;
};

// Ends the transactions for which no marker will come, because a power loss of all replicas has removed the marker or
// the coordinator's records. Outlives the loop's tasks.
//
// Invariant: a transaction is ended only if it was open before every coordinator was asked, none of them is going to
// write its marker, and it is still open from the same offset. It is committed only if its coordinator says so.
class LostMarkers {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(4);
  static constexpr Duration kAskAgainAfter = std::chrono::seconds(30);  // about a transaction that is merely long
  static constexpr size_t kAskedMax = 1000;                             // in one round

  explicit LostMarkers(LostMarkersOptions options) : options_(std::move(options)), peers_(*options_.route) {}
  void start();

 private:
  using Key = std::pair<SoughtTransaction, Offset>;
  struct Watched {
    OpenTransaction open;
    TimePoint ask_at;
    bool is_listed = true;  // since the last round
  };
  struct Inquiry {
    std::vector<Key> asked;
    std::vector<Fate> fates;
    size_t awaited = 0;  // It stays above 0 if a coordinator fails.
  };

  void round();
  void note(OpenTransaction open);
  void ask(std::vector<Key> asked);
  void take(Inquiry& inquiry, const Result<protocol::FindTransactionsResponse>& answer);

  const LostMarkersOptions options_;
  server::PeerRequests peers_;
  std::map<Key, Watched> watched_;
};

}  // namespace millrace::transactions
