#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/io/file_system.h"
#include "broker/io/network.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::control {

// How long each of several addresses is tried before the next one, while none is known to be current.
inline constexpr std::chrono::seconds kAddressTurn{1};
inline constexpr size_t kHeardMax = 10'000;  // brokers that have reported their own address

// All pointers are borrowed and outlive the contacts.
struct QuorumContactsOptions {
  io::FileSystem* fs = nullptr;
  const Clock* clock = nullptr;
  std::string path;                             // of the file; its directory exists
  std::map<BrokerId, io::Endpoint> configured;  // controller.quorum.voters
};

// The addresses of other brokers. The first known one of these counts: the address that the broker reported in a call,
// until a later process of it registers; its registered address; the configuration file. Registered addresses are also
// kept in a file, because a starting member of the quorum must reach the others before it knows which log entries are
// committed. The file's lines: "0"; the number of the last metadata record in it; then id, host and port of each
// broker.
//
// Until this process has applied an entry of the log, any of the addresses may be outdated, so they are tried in turn.
// Thread-safe, except that only the apply loop calls apply().
class QuorumContacts {
 public:
  // An unreadable file is logged and counts as missing.
  static std::unique_ptr<QuorumContacts> open(QuorumContactsOptions options);

  // Error: not_found if the address is unknown.
  Result<io::Endpoint> address_of(BrokerId broker) const EXCLUDES(mutex_);
  // A process of the broker has called and reported its address. With host "" or port 0 it reported none.
  void heard(BrokerId broker, const Uuid& incarnation, const io::Endpoint& at) EXCLUDES(mutex_);
  // Takes the addresses of the committed cluster, unless the file has a later state. Writes new addresses to the file
  // first. A failure of that is logged once.
  void apply(const metadata::ClusterImage& image) EXCLUDES(mutex_);
  // An entry of the log was applied: a leader knows this broker, and the newest addresses will follow.
  void set_current() EXCLUDES(mutex_);

 private:
  using Addresses = std::map<BrokerId, io::Endpoint>;
  struct Heard {
    Uuid incarnation;
    io::Endpoint at;
  };

  explicit QuorumContacts(QuorumContactsOptions options);
  void load();
  void save(Offset applied, const Addresses& registered);

  const QuorumContactsOptions options_;
  const TimePoint opened_at_;
  Offset saved_at_{-1};                                 // offset of the state in the file; the apply loop's
  bool save_failed_ = false;                            // the apply loop's
  mutable Mutex mutex_;                                 // a leaf lock: no other lock is taken under it
  std::map<BrokerId, Heard> heard_ GUARDED_BY(mutex_);  // at most kHeardMax
  Addresses registered_ GUARDED_BY(mutex_);
  bool current_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::control
