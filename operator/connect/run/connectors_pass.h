#pragma once

#include <vector>

#include "operator/connect/connectors/situation.h"
#include "operator/connect/run/context.h"
#include "operator/connect/run/inventory.h"
#include "operator/connect/run/sender.h"

namespace millrace::kafka_connect {

// Reads the KafkaConnectors of a group. Of several for one connector, the one that manages it keeps it. If none does
// yet, the oldest takes it.
std::vector<Declared> declared_in(const std::vector<kube::Object>& objects);

struct ConnectorsPass {
  const Context& context;
  Inventory& inventory;
  const Situation& situation;
  const Redactor& redactor;
  const http::StopSignal& stop;
  Sender* sender = nullptr;  // It may be null during an outage.
  Rest rest{};
  bool updates_lags = true;
};

// Decides about each resource, writes its status, and begins its change. One that fails does not hold up the others.
// Returns the time until the next pass.
Duration reconcile_connectors(const ConnectorsPass& pass, std::vector<Declared> all);

}  // namespace millrace::kafka_connect
