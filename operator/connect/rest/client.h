#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/http/message.h"
#include "broker/http/stop_signal.h"
#include "broker/http/tls_contexts.h"
#include "operator/api/kafka_connect.h"

// The REST API of Kafka Connect. Its messages and traces can contain secrets; see redactor.h.
namespace millrace::kafka_connect {

inline constexpr size_t kResponseBytesMax = 16u << 20;
inline constexpr std::chrono::seconds kReadTime{5};
inline constexpr std::chrono::seconds kChangeTime{95};  // Workers give up after 90 s.

struct RestRequest {
  std::string method;
  std::string path;
  std::string body{};
  Duration timeout = kChangeTime;
};

// Sends a request to one worker, and returns the body of a successful response. Thread-safe. Errors:
//   invalid_argument   400, which can be transient, because validation may connect to the external system
//   not_found          404
//   conflict           409: the connector exists, or the group is rebalancing
//   io                 any other status
//   those of http::Client::send()
// After io, timed_out or connection_closed, a change may still take effect.
using Rest = std::function<Result<std::string>(const RestRequest&)>;
// `address` is HOST:PORT. `tls` and `stop` may be null. `stop` must outlive the result.
Rest rest_at(const std::string& address, http::TlsContext tls, const http::StopSignal* stop);
// The same over another transport, such as port forwarding. `origin` is SCHEME://HOST:PORT.
using Send = std::function<Result<http::Response>(const http::Request&, Duration timeout)>;
Rest rest_over(const std::string& origin, Send send);

// "/connectors/NAME", with the name encoded.
std::string connector_path(const std::string& name);
// Bounds the nesting and the number of values, and so the memory. Errors: malformed, message_too_large.
Result<kube::Json> parse_response(std::string_view body);

// A task, or the connector itself. A dead worker's tasks stay RUNNING until another worker has them.
struct Instance {
  int32_t id = 0;
  std::string state;  // UNASSIGNED, RUNNING, PAUSED, STOPPED, FAILED, RESTARTING, or UNKNOWN for anything else
  std::string worker_id;
  std::string trace{};
};
struct Connector {
  std::string type;  // source, sink or unknown
  api::Config config;
  Instance instance;
  std::vector<Instance> tasks;  // ascending by ID
};
using Connectors = std::map<std::string, Connector>;

// One request. The worker answers from its own copy of the topics, which may lag, and omits a connector that has no
// status yet.
Result<Connectors> read_connectors(const Rest& rest);
// Sorted by class. `all` adds converters, transformations and predicates.
Result<std::vector<api::ConnectorPlugin>> read_plugins(const Rest& rest, bool all = false);
Result<std::string> read_version(const Rest& rest);

}  // namespace millrace::kafka_connect
