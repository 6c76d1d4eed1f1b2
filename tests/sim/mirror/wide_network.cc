#include "tests/sim/mirror/wide_network.h"

#include <algorithm>

#include "tests/sim/broker_run.h"

namespace millrace::sim {

using io::sim::SimNetwork;
using StreamPointer = std::unique_ptr<io::Stream>;

// A stream that is in the list of connections as long as it exists.
class WideNetwork::Crossing final : public io::Stream {
 public:
  Crossing(std::list<Connection>& all, BrokerId from, BrokerId to, StreamPointer inner)
      : inner_(std::move(inner)), all_(all), entry_(all.insert(all.end(), {from, to, inner_.get()})) {}
  ~Crossing() override { all_.erase(entry_); }

  Result<size_t> read_some(std::span<std::byte> into) override { return inner_->read_some(into); }
  Result<size_t> write_some(OutputChain& chain) override { return inner_->write_some(chain); }
  void when_readable(std::function<void()> callback) override { inner_->when_readable(std::move(callback)); }
  void when_writable(std::function<void()> callback) override { inner_->when_writable(std::move(callback)); }
  void close() override { inner_->close(); }
  const io::Endpoint& peer() const override { return inner_->peer(); }
  const io::Endpoint& local() const override { return inner_->local(); }

 private:
  const StreamPointer inner_;
  std::list<Connection>& all_;
  const std::list<Connection>::iterator entry_;
};

class WideNetwork::Access final : public io::Network {
 public:
  Access(WideNetwork& network, BrokerId self) : network_(network), self_(self) {}

  Result<std::unique_ptr<io::Listener>> listen(io::EventLoop& accept_loop, const io::Endpoint& at,
                                               std::function<io::EventLoop&()> choose_loop,
                                               std::function<void(StreamPointer)> accepted) override {
    return network_.world_.clients.listen(accept_loop, at, std::move(choose_loop), std::move(accepted));
  }

  void connect(io::EventLoop& loop, const io::Endpoint& at, Duration timeout,
               std::function<void(Result<StreamPointer>)> connected) override {
    const BrokerId to{(at.port - kClientPort) / kPortStride};
    if (network_.cuts_.contains(std::minmax(self_, to))) {
      return loop.post([&loop, at, timeout, connected] {
        loop.run_after(timeout, [at, connected] { connected(Error{Errc::timed_out, at.to_string()}); });
      });
    }
    network_.world_.clients.connect(loop, at, timeout, [this, to, connected](Result<StreamPointer> stream) {
      if (!stream) return connected(std::move(stream));
      if (network_.cuts_.contains(std::minmax(self_, to))) SimNetwork::cut_cable(**stream);
      connected(StreamPointer(std::make_unique<Crossing>(network_.connections_, self_, to, *std::move(stream))));
    });
  }

 private:
  WideNetwork& network_;
  const BrokerId self_;
};

io::Network& WideNetwork::of(BrokerId broker) {
  std::unique_ptr<io::Network>& access = accesses_[broker];
  if (access == nullptr) access = std::make_unique<Access>(*this, broker);
  return *access;
}

void WideNetwork::cut(BrokerId a, BrokerId b) {
  cuts_.insert(std::minmax(a, b));
  for (const Connection& each : connections_) {
    if (std::minmax(each.from, each.to) == std::minmax(a, b)) SimNetwork::cut_cable(*each.stream);
  }
}

void WideNetwork::mend(BrokerId a, BrokerId b) {
  cuts_.erase(cuts_.find(std::minmax(a, b)));
  if (cuts_.contains(std::minmax(a, b)) || world_.random.chance(20)) return;
  for (const Connection& each : connections_) {
    if (std::minmax(each.from, each.to) == std::minmax(a, b)) SimNetwork::reset_after_cut(*each.stream);
  }
}

void WideNetwork::lose(BrokerId broker, bool silently) {
  for (const Connection& each : connections_) {
    if (each.to == broker) silently ? SimNetwork::cut_cable(*each.stream) : SimNetwork::reset(*each.stream);
  }
}

}  // namespace millrace::sim
