#pragma once

#include <list>
#include <map>
#include <string>

#include "tests/sim/queues/share_session.h"

#include "broker/protocol/messages/share_group_heartbeat.h"

namespace millrace::sim {

// A member of a share group, with a share session at each leader. Until the cluster is healed, it leaves, crashes or
// vanishes now and then, and comes back under another ID. On World::timers.
class ShareMember {
 public:
  ShareMember(Cluster& cluster, Queue& queue, int number);
  void start();
  void lose(BrokerId broker, bool silently);

 private:
  void then(Duration after, void (ShareMember::*next)());
  void join();
  void step();
  void heartbeat();
  void obey(const protocol::ShareGroupHeartbeatResponse& response);
  void fail(protocol::ErrorCode error);
  void end();

  Cluster& cluster_;
  Queue& queue_;
  const std::string name_;
  KafkaClient client_;
  ShareProcess process_;
  std::list<ShareSession> sessions_;
  int lives_ = 0;
  BrokerId coordinator_ = kNoBroker;
  int32_t epoch_ = 0;
  bool sends_topics_ = true;
};

}  // namespace millrace::sim
