#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/io/event_loop.h"
#include "broker/metadata/image/image_store.h"
#include "broker/replication/replication_metrics.h"
#include "broker/server/peer_requests.h"
#include "broker/zones/client_meter.h"
#include "broker/zones/consumer_totals.h"
#include "broker/zones/zone_map.h"

namespace millrace::zones {

// All pointers are borrowed, and stay valid while `loop` runs.
struct ZoneAccountsOptions {
  const Clock* clock = nullptr;
  io::EventLoop* loop = nullptr;
  const metadata::ImageStore* images = nullptr;
  const metadata::BrokerConfigView* broker = nullptr;
  const replication::PeerTraffic* followers = nullptr;
  server::PeerChannel* route = nullptr;
};

// Sums up this broker's traffic by cause, locality and group, away from the paths of requests and replication.
//
// A Fetch request names no group. So each round asks all coordinators which groups have a member with the address, the
// client ID and the topic of a new Reader. The reader belongs to a group only if exactly one has such a member.
//
// Thread-safe. Must be owned by a shared_ptr.
class ZoneAccounts : public std::enable_shared_from_this<ZoneAccounts> {
 public:
  static constexpr std::chrono::seconds kRoundPause{2};
  static constexpr std::chrono::seconds kAnswerTimeMax{2};
  static constexpr size_t kQuestionsMax = 2000;      // readers in one round
  static constexpr uint64_t kRoundsToAskAgain = 15;  // about an active reader without a certain group

  explicit ZoneAccounts(ZoneAccountsOptions options) : options_(options), peers_(*options.route) {}

  void start();
  void stop() { is_stopped_ = true; }
  void apply(const metadata::ClusterImage& image);  // call for every image

  ClientMeter& meter() { return meter_; }
  ZoneMetrics metrics();  // the rows are those of the last round

 private:
  struct Account {
    std::shared_ptr<const Reader> reader;
    std::string group{};      // empty: unknown
    bool is_certain = false;  // of the group
    uint64_t asked_in = 0;    // a round; 0: never
    ZoneBytes booked{};
    ZoneBytes unbooked() const;
  };
  struct Inquiry;
  struct Follower {
    Locality locality = Locality::unknown;
    uint64_t replicated = 0;  // bytes that are booked
    uint64_t moved = 0;
  };

  void begin_round();
  std::vector<size_t> accounts_to_ask_about() const;
  void ask(std::vector<size_t> accounts);
  void conclude(const Inquiry& inquiry);
  void end_round();
  void book_followers() REQUIRES(mutex_);

  const ZoneAccountsOptions options_;
  server::PeerRequests peers_;
  ClientMeter meter_;
  std::atomic<bool> is_stopped_{false};

  // Used on the loop.
  std::vector<Account> accounts_;
  uint64_t round_ = 0;

  Mutex mutex_;
  std::shared_ptr<const ZoneMap> map_ GUARDED_BY(mutex_);
  std::map<std::optional<BrokerId>, Follower> followers_ GUARDED_BY(mutex_);
  ZoneBytes replication_ GUARDED_BY(mutex_);
  ZoneBytes moves_ GUARDED_BY(mutex_);
  ConsumerTotals totals_ GUARDED_BY(mutex_);
};

}  // namespace millrace::zones
