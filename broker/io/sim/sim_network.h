#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "broker/io/network.h"
#include "broker/io/sim/sim_event_loop.h"

namespace millrace::io::sim {

struct SimNetworkOptions {
  Duration delay_min = std::chrono::microseconds(20);
  Duration delay_max = std::chrono::milliseconds(2);
  size_t window_bytes = 64 << 10;  // unread bytes in each direction at which a writer must wait
  bool cut_anywhere = true;        // reads and writes transfer only a random part of the possible bytes
};

struct SimPipe;

// Connections between loops of one SimScheduler. Bytes arrive late but in order, in pieces that the seed selects. Host
// names have no meaning, except "nowhere", which does not exist.
class SimNetwork final : public Network {
 public:
  SimNetwork(SimScheduler& scheduler, SimNetworkOptions options) : scheduler_(scheduler), options_(options) {}
  explicit SimNetwork(SimScheduler& scheduler) : SimNetwork(scheduler, SimNetworkOptions{}) {}

  Result<std::unique_ptr<Listener>> listen(EventLoop& accept_loop, const Endpoint& at,
                                           std::function<EventLoop&()> choose_loop,
                                           std::function<void(std::unique_ptr<Stream>)> accepted) override;
  void connect(EventLoop& loop, const Endpoint& to, Duration timeout,
               std::function<void(Result<std::unique_ptr<Stream>>)> connected) override;

  // Refuses new connections although a listener exists, like a full backlog or a firewall.
  void refuse_connections(bool refuse) { refuse_ = refuse; }
  // The client's address that servers see on the next connections.
  void set_client_host(std::string host) { client_host_ = std::move(host); }
  // Breaks an open stream. Both sides see connection_closed at once, and bytes in transit are lost.
  static void reset(Stream& stream);
  // Makes the peer vanish silently: no bytes arrive any more in either direction.
  static void cut_cable(Stream& stream);
  // Like reset(), but both sides notice it even after cut_cable().
  static void reset_after_cut(Stream& stream);

 private:
  friend class SimListener;
  struct Port {
    EventLoop* accept_loop;
    std::function<EventLoop&()> choose_loop;
    std::function<void(std::unique_ptr<Stream>)> accepted;
  };
  Duration some_delay();

  SimScheduler& scheduler_;
  SimNetworkOptions options_;
  bool refuse_ = false;
  std::string client_host_ = "10.0.0.1";
  uint16_t last_port_ = 40'000;
  std::map<uint16_t, std::shared_ptr<Port>> ports_;
};

}  // namespace millrace::io::sim
