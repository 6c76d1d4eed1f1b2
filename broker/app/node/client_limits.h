#pragma once

#include <memory>

#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/server/server.h"

namespace millrace::app {

// Keeps a server's quotas and connection limits equal to those of the cluster. Used on one thread.
class ClientLimits {
 public:
  void apply(const metadata::ClusterImage& image, const metadata::BrokerConfigView& broker, server::Server& to);

 private:
  std::shared_ptr<const metadata::ClientQuotas> applied_;
};

}  // namespace millrace::app
