#pragma once

#include <string>

#include "cli/connectors/verbs.h"
#include "cli/objects/verbs.h"

namespace millrace::cli {

inline constexpr int kInvalidConnector = 3;  // an exit code of `connector validate`

// What a verb of `connector` works with.
struct ConnectorCall {
  World& world;
  const ConnectorCommand& options;
  const ObjectCommand& line;  // with the namespace that applies
  kube::Client& kube;
  kube::http::ApiClient* proxy;  // null: the workers run on this machine
  bool is_running;

  bool is_json() const { return line.output == Output::json; }
  // Errors have complete messages.
  Result<kube::Object> get(const kube::ObjectKey& key) const;
  Result<kube::Object> named_connector() const { return get({"KafkaConnector", line.name_space, line.name}); }
  void warn(const std::string& what) const;
};

Result<int> change_connector(const ConnectorCall& call);
Result<int> connector_offsets(const ConnectorCall& call);
Result<int> list_connector_plugins(const ConnectorCall& call);
Result<int> validate_connectors(const ConnectorCall& call);

}  // namespace millrace::cli
