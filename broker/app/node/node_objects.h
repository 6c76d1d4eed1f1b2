#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/app/config/node_config.h"
#include "broker/objects/object_metrics.h"
#include "broker/objects/store_check.h"

namespace millrace::app {

// The object store of a node, and its check. Destroy it after the loop has stopped, but before the loop object.
class NodeObjects {
 public:
  // The configuration must have an object store. Does not wait for the store.
  static Result<std::unique_ptr<NodeObjects>> open(const NodeConfig& config, io::FileSystem& fs, const Clock& clock,
                                                   io::Random& random, io::EventLoop& loop);

  std::optional<std::string> problem() const { return check_->problem(); }  // see objects::StoreCheck
  objects::ObjectStore& store() { return *store_; }
  const objects::ObjectMetrics& metrics() const { return metrics_; }

 private:
  objects::ObjectMetrics metrics_;
  std::unique_ptr<objects::ObjectStore> store_;
  std::optional<objects::StoreCheck> check_;
};

}  // namespace millrace::app
