#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/app/config/node_config.h"
#include "broker/io/network.h"
#include "broker/io/posix/epoll_event_loop.h"
#include "broker/metadata/image/image_store.h"
#include "broker/rpc/channels.h"
#include "broker/rpc/rpc_server.h"
#include "broker/server/peer_requests.h"
#include "broker/server/server.h"

namespace millrace::security {
class AuditTopic;
class Guard;
class Security;
}  // namespace millrace::security

namespace millrace::app {

class Page;

// Connects a broker's security with its ports. Without security settings it has no thread, and changes nothing. Call
// the methods in their order on the owner's thread; the last two on any.
class NodeSecurity {
 public:
  NodeSecurity(const NodeConfig& config, io::FileSystem& fs, const Clock& clock, metadata::ImageStore& images);
  ~NodeSecurity();

  // Reads keys and passwords. Error: invalid_config.
  Status open();
  void protect(server::ServerOptions& server) const;
  void protect(rpc::ChannelsOptions& channels) const;
  void protect(rpc::RpcServerOptions& server) const;
  // For http::ServerOptions::wrap.
  std::function<std::unique_ptr<io::Stream>(std::unique_ptr<io::Stream>)> http_wrapper() const;
  security::Guard* guard_of(const std::string& listener) const;  // null for PLAINTEXT
  void write_audit_through(server::PeerChannel& channel);
  // Call after the last client has gone, and before the RPC server stops.
  void stop();

  // See rpc::digest_of(). Empty without TLS between brokers, and while changed files are not in use.
  std::string keys_digest() const;
  void add_metrics(Page& page) const;

 private:
  const NodeConfig& config_;
  io::FileSystem& fs_;
  const Clock& clock_;
  metadata::ImageStore& images_;
  std::unique_ptr<io::posix::EpollEventLoop> loop_;                       // may block
  std::vector<std::unique_ptr<io::posix::EpollEventLoop>> issuer_loops_;  // one for each listener with OAUTHBEARER
  std::unique_ptr<security::Security> security_;
  std::unique_ptr<security::AuditTopic> audit_topic_;  // used on loop_
};

}  // namespace millrace::app
