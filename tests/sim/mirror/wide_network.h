#pragma once

#include <list>
#include <map>
#include <memory>
#include <set>

#include "tests/sim/world.h"

namespace millrace::sim {

// The connections that brokers open to the listeners of another cluster. It must outlive the brokers.
class WideNetwork {
 public:
  explicit WideNetwork(World& world) : world_(world) {}

  io::Network& of(BrokerId broker);  // what that broker listens and connects with

  // Nothing passes between the two brokers, and neither is told.
  void cut(BrokerId a, BrokerId b);
  void mend(BrokerId a, BrokerId b);  // undoes one cut(); the connections are mostly reset, and otherwise stay silent
  // Ends the connections to a broker, with or without a reset.
  void lose(BrokerId broker, bool silently);

 private:
  class Access;
  class Crossing;
  using Pair = std::pair<BrokerId, BrokerId>;
  struct Connection {
    BrokerId from, to;
    io::Stream* stream = nullptr;
  };

  World& world_;
  std::map<BrokerId, std::unique_ptr<io::Network>> accesses_;
  std::multiset<Pair> cuts_;  // the lower ID first
  std::list<Connection> connections_;
};

}  // namespace millrace::sim
