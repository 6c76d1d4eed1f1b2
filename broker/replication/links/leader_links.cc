#include "broker/replication/links/leader_links.h"

#include <algorithm>
#include <utility>

namespace millrace::replication {

LeaderLinks::LeaderLinks(const LinkContext& context, const std::vector<io::EventLoop*>& loops) : context_(context) {
  for (io::EventLoop* loop : loops) loops_.emplace_back().loop = loop;
}

LeaderLinks::~LeaderLinks() = default;

io::EventLoop& LeaderLinks::loop_for_link(size_t shard) { return *loops_[shard % loops_.size()].loop; }

PeerLinkEvents& LeaderLinks::accept(std::unique_ptr<PeerLink> link) {
  const auto here =
      std::find_if(loops_.begin(), loops_.end(), [](const LoopLinks& at) { return at.loop->is_current(); });
  ENSURE(here != loops_.end());
  LoopLinks* at = &*here;
  // The link reports its end from its own code, so a separate task destroys it.
  auto self = std::make_shared<LeaderLink*>(nullptr);
  auto made = std::make_unique<LeaderLink>(context_, *at->loop, std::move(link), [at, self] {
    at->loop->post([at, self] { std::erase_if(at->links, [&](const auto& each) { return each.get() == *self; }); });
  });
  *self = made.get();
  return *at->links.emplace_back(std::move(made));
}

}  // namespace millrace::replication
