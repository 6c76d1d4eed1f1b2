#pragma once

#include <memory>
#include <vector>

#include "operator/connect/run/groups.h"
#include "operator/controller/engine/kind.h"

// A reconciliation of a KafkaConnect asks its workers about all connectors. It then has its KafkaConnectors reconciled
// with that answer, so they send no request to read anything.
namespace millrace::kafka_connect {

controller::Kind connect_kind(const std::shared_ptr<Groups>& groups);
controller::Kind connector_kind(const std::shared_ptr<Groups>& groups);

inline void add_connect_kinds(ConnectOptions options, std::vector<controller::Kind>& kinds) {
  const auto groups = std::make_shared<Groups>(std::move(options));
  kinds.push_back(connect_kind(groups));
  kinds.push_back(connector_kind(groups));
}

}  // namespace millrace::kafka_connect
