#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/raft/core/core.h"

// Simulates several cores in one thread, with a network, disks and a clock that the test controls. Each step checks the
// invariants: one leader for each term, logs that agree up to their common entries, leaders with all committed entries,
// and one sequence of applied entries.
namespace millrace::raft::testing {

using std::chrono::milliseconds;

Member member(int node, int generation = 0);
std::vector<Member> members(int count);

// A splitmix64 generator for random events.
class Dice {
 public:
  explicit Dice(uint64_t seed) : state_(seed) {}
  uint64_t next();
  uint64_t below(uint64_t bound) { return next() % bound; }
  bool one_in(uint64_t n) { return below(n) == 0; }

 private:
  uint64_t state_;
};

// The contents of a node's disk.
struct Disk {
  HardState hard;
  SnapshotMeta snapshot;
  std::string image;  // contents of the snapshot: the payloads, one a line
  Position base;
  std::vector<Entry> entries;  // those after `base`
  Index last() const { return base.index.next(static_cast<int64_t>(entries.size())); }
  const Entry& at(Index index) const { return entries.at(static_cast<size_t>(index.value() - base.index.value() - 1)); }
  void compact(Position to, bool keep);
  Restored restored();
};
struct SnapshotTake {
  SnapshotMeta meta;
  std::string image;
};
using DiskWork = std::variant<HardStateWrite, LogWrite, SnapshotTake, LogCompaction, SnapshotWrite, SnapshotInstall>;
struct DiskJob {
  TimePoint due;
  DiskWork what;
};

struct Node {
  Member self;
  Options options;
  Disk disk;
  Disk view;  // the disk after all pending jobs
  std::deque<DiskJob> jobs;
  std::string incoming;               // temporary file of an incoming snapshot
  std::unique_ptr<Core> core;         // null while the node is down
  std::vector<std::string> payloads;  // applied payloads, in order
  Index applied;
  Index commit;                // newest checked commit index
  bool election_held = false;  // its election timer does not fire
  bool disk_held = false;      // jobs wait for finish_job()
  milliseconds disk_time{0};
};

struct Flight {
  uint64_t id;
  TimePoint due;
  Message message;
};

class World {
 public:
  explicit World(uint64_t seed = 1);

  // Set-up. `tune` may change a node's options before it starts.
  std::function<void(Options&)> tune;
  void start(int voters);
  void add_node(const Member& self, bool bootstrap, const Configuration& initial);

  Node& node(int at) { return nodes_.at(at); }
  Core& core(int at) { return *node(at).core; }
  std::map<int, Node>& nodes() { return nodes_; }
  bool up(int at) { return node(at).core != nullptr; }
  TimePoint now() const { return now_; }

  // Events.
  void feed(int at, decltype(Event::what) what);
  void tick(int at) { feed(at, Tick{}); }
  RequestId propose(int at, const std::vector<std::string>& payloads);
  RequestId propose(int at, const std::string& payload) { return propose(at, std::vector{payload}); }
  RequestId transfer(int at, std::optional<int> target = {});
  RequestId change(int at, ChangeMembers::Kind kind, const Member& who);
  // Proposes the change to the current leader until it succeeds. Returns false if it never does.
  bool change_until_done(ChangeMembers::Kind kind, const Member& who);
  void take_snapshot(int at);
  void finish_job(int at);
  void crash(int at);  // may lose writes that are not durable, newest first
  void restart(int at);
  void lose_disk(int at);  // the node returns with another, empty directory

  // The network. A cut link drops its messages; held messages wait until release.
  void cut(int a, int b);
  void isolate(int a);
  void heal();
  void heal(int a, int b) { cuts_.erase(std::minmax(a, b)); }
  std::function<bool(const Message&)> hold;
  std::deque<Flight>& wire() { return wire_; }
  // Delivers the oldest message in transit for which `which` is true. Returns false if there is none.
  bool deliver(const std::function<bool(const Message&)>& which);
  size_t sent_bytes = 0;  // payload bytes of entries
  size_t sent_messages = 0;
  size_t rejects = 0;
  size_t installed = 0;  // number of installed snapshots

  // Advances time in milliseconds and runs the jobs, messages and ticks that are due.
  void run(milliseconds time);
  bool run_until(const std::function<bool()>& condition, milliseconds time_max = milliseconds(20'000));

  // Elects a given node: only its timer may fire.
  bool elect(int at);
  int leader() const;  // the live leader with the newest term; -1 if there is none

  std::optional<Answer> answer(RequestId request) const;
  bool succeeded(RequestId request) const;
  bool has_applied(int at, const std::string& payload) const;

  // Random faults while time passes, for each 1000 messages.
  struct Faults {
    uint64_t drop = 0, duplicate = 0;
    milliseconds delay_max{0};
  } faults;
  Dice dice;
  uint64_t seed() const { return seed_; }
  void check_logs();  // expensive: checks that each pair of logs agrees up to its newest common entry

 private:
  void take(int at, Output output);
  void apply(int at, const Apply& apply);
  void apply_entry(Node& node, Index index, const Entry& entry);
  void take_snapshot_work(int at, Output& output);
  void load(Node& node);
  void start_job(Node& node, DiskWork what);
  static void write(Disk& disk, const DiskWork& what, size_t entries_max, const std::string& incoming);
  void check(int at);
  void check_authority(const Core& leader);
  bool holds(const Member& who, Position entry) const;
  void send(Message message);

  const uint64_t seed_;
  TimePoint now_{milliseconds(1)};
  std::map<int, Node> nodes_;
  std::deque<Flight> wire_;
  std::set<std::pair<int, int>> cuts_;
  uint64_t flights_ = 0;
  uint64_t requests_ = 0;
  std::map<RequestId, Answer> answers_;
  std::set<Member> lost_;  // members whose disks are lost
  std::map<Term, Member> leaders_;
  std::map<Term, Authority> authorities_;  // last Authority of each term's leader
  std::map<Index, Entry> committed_;       // by any node at any time
};

}  // namespace millrace::raft::testing
