#pragma once

#include "broker/app/config/node_config.h"
#include "broker/base/config_table.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/server/server.h"

namespace millrace::app {

// Keeps a server's added listeners equal to those that the cluster has for this broker; see
// metadata/config/added_listeners.h. Used on one thread.
class LiveListeners {
 public:
  void apply(const metadata::ClusterImage& image, const NodeConfig& config, server::Server& to);

 private:
  ConfigValues applied_;  // `listeners` and their protocols
};

}  // namespace millrace::app
