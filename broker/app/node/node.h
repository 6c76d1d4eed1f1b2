#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/app/config/node_config.h"
#include "broker/base/result.h"

namespace millrace::app {

// Events of a running node, called on any thread.
struct NodeEvents {
  // Clients are being served. Called once.
  std::function<void()> on_serving;
  // The disk has failed, and only a restart can help: the broker's later writes may be lost. Called once; may be empty.
  std::function<void(const Error&)> on_fatal;
  // The cluster refuses this process for good. The error is one sentence. Called once; may be empty.
  std::function<void(const Error&)> on_refused;
};

// One running Broker with its threads, its ports and its security. Call open(), stop() and the destructor on the
// owner's thread.
//
// Start order: data directory → listeners → port for other brokers → metadata quorum → registration → partitions, once
// the image includes the registration → connections. The node binds its ports before it registers their addresses, and
// accepts no clients before it is part of the cluster. It stops its parts in the reverse order of their dependencies.
class Node {
 public:
  // Returns when all local parts exist. Parts that need other brokers continue in the background (NodeEvents, /readyz).
  // Errors, each with a remedy: those of LogDir::open, of the metadata log, and of binding a listener.
  static Result<std::unique_ptr<Node>> open(NodeConfig config, NodeEvents events = {});
  ~Node();  // calls stop() if necessary

  // The listeners with their actual ports.
  std::vector<server::ListenerOptions> listeners() const;
  io::Endpoint http() const;
  io::Endpoint rpc() const;

  // Hands over leaderships, answers pending requests, flushes and closes all logs, and writes the marker of a clean
  // stop. An error means that the disk failed; the next start then recovers.
  Status stop();

 private:
  struct State;
  explicit Node(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// The version of this build, such as "0.1.0".
extern const char* const kBuildVersion;

}  // namespace millrace::app
