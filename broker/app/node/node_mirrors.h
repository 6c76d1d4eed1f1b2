#pragma once

#include <memory>

#include "broker/app/config/node_config.h"
#include "broker/base/clock.h"
#include "broker/io/file_system.h"

namespace millrace::client_settings {
class SourceLogins;
}
namespace millrace::kafka_client {
struct Transport;
}

namespace millrace::app {

// Lets the mirrors of a node log in to their sources. It has a thread only while a login waits for a token or for
// credentials. Thread-safe. `fs` and `clock` must outlive it and the transports.
class NodeMirrors {
 public:
  NodeMirrors(const NodeConfig& config, io::FileSystem& fs, Clock& clock);
  ~NodeMirrors();  // stops
  NodeMirrors(const NodeMirrors&) = delete;
  NodeMirrors& operator=(const NodeMirrors&) = delete;

  // See mirror::UseSettings and client_settings::SourceLogins.
  Status use_settings(const ConfigValues& settings, bool is_tenant, kafka_client::Transport& transport) const;
  // Cancels the requests for credentials, and waits for their threads. Do not call it on an event loop.
  void stop();

 private:
  const std::unique_ptr<client_settings::SourceLogins> logins_;
};

}  // namespace millrace::app
