#pragma once

#include <deque>

#include "tests/sim/links.h"
#include "tests/sim/trace.h"

#include "broker/base/config_table.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_event_loop.h"
#include "broker/io/sim/sim_network.h"
#include "broker/io/sim/sim_random.h"
#include "broker/objects/sim/sim_store.h"
#include "broker/replication/links/sim_peer_network_test_support.h"

namespace millrace::sim {

// What all machines of a run share: time, the order of events, the networks, and the record of what happened.
struct World {
  World(uint64_t seed, bool print)
      : random(seed * 16 + 1),
        scheduler(clock, seed * 16 + 2),
        trace(clock, print),
        links(scheduler, trace, seed * 16 + 3),
        peers(scheduler, seed * 16 + 4),
        timers(scheduler.make_loop()) {}

  io::sim::SimClock clock;
  io::sim::SimRandom random;  // of faults and clients
  io::sim::SimScheduler scheduler;
  // Of processes that are gone: clients' streams still name them.
  std::vector<std::unique_ptr<io::EventLoop>> former_loops;
  io::sim::SimNetwork clients{scheduler};  // between clients and brokers
  Trace trace;
  Links links;
  replication::testing::SimPeerNetwork peers;
  std::unique_ptr<io::sim::SimEventLoop> timers;  // of what belongs to no machine
  std::unique_ptr<objects::SimBucket> bucket;     // null in a run without tiers
  ConfigValues bucket_config;                     // what all brokers add to their configuration in order to use it
  std::string bucket_folder;                      // the prefix of the cluster's keys
  std::optional<uint64_t> backup_object_bytes;
  bool has_small_cache = false;
  bool has_registry_and_acls = false;                      // All clients are super users.
  Duration flush_interval = std::chrono::milliseconds(1);  // how often brokers look for logs to flush

  // Between two steps, when nothing of any broker runs: brokers start, stop and crash there. May be called anywhere.
  void later(Duration delay, std::function<void()> action) {
    timers->post([this, delay, action = std::move(action)] {
      timers->run_after(delay, [this, action] { between.push_back(action); });
    });
  }
  std::deque<std::function<void()>> between;
};

}  // namespace millrace::sim
