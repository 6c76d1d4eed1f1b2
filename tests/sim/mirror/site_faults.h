#pragma once

#include "tests/sim/mirror/site.h"
#include "tests/sim/mirror/wide_network.h"

namespace millrace::sim {

// The faults of the second cluster, and of the network between both. Each one repairs itself within seconds.
class SiteFaults {
 public:
  SiteFaults(Site& first, Site& second, WideNetwork& network)
      : world_(first.world()), first_(first), second_(second), network_(network) {}

  void begin();  // one after another, until end()
  void end() { is_active_ = false; }
  void keep_running();  // starts the brokers of the second cluster, now and whenever one has ended by itself

  // Call these between two steps. They also serve the first cluster.
  void kill(SimNode& node);
  void separate(Duration time);  // all brokers of one cluster from all of the other

 private:
  void next();
  void one();
  void go_down(SimNode& node);
  bool may_lose_power(const SimNode& node);
  void block(BrokerId from, BrokerId to);
  void cut(BrokerId a, BrokerId b, Duration time);
  void reassign(metadata::Controller& controller);

  World& world_;
  Site &first_, &second_;
  WideNetwork& network_;
  bool is_active_ = false;
  std::map<BrokerId, TimePoint> down_until_;
};

}  // namespace millrace::sim
