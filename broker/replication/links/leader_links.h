#pragma once

#include <memory>
#include <vector>

#include "broker/io/event_loop.h"
#include "broker/replication/links/leader_link.h"
#include "broker/replication/links/link_context.h"
#include "broker/replication/links/peer_transport.h"

namespace millrace::replication {

// The leader's ends of all streams that other brokers opened to this one, spread over the loops. Destroyed when the
// loops no longer run its tasks.
class LeaderLinks final : public PeerAcceptor {
 public:
  LeaderLinks(const LinkContext& context, const std::vector<io::EventLoop*>& loops);
  ~LeaderLinks() override;

  io::EventLoop& loop_for_link(size_t shard) override;
  PeerLinkEvents& accept(std::unique_ptr<PeerLink> link) override;

 private:
  struct LoopLinks {
    io::EventLoop* loop = nullptr;
    // Used only on the loop. Sorted by age, not by address, so that a simulation destroys them in the same order in
    // each run.
    std::vector<std::unique_ptr<LeaderLink>> links;
  };

  const LinkContext& context_;
  std::vector<LoopLinks> loops_;
};

}  // namespace millrace::replication
