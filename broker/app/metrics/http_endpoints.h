#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"
#include "broker/http/server/message.h"
#include "broker/io/network.h"

namespace millrace::app {

inline constexpr std::string_view kHungDisk =
    "the disk hangs: it has completed no write within millrace.disk.timeout.ms";

struct HttpOptions {
  io::Endpoint at;                         // port 0: any free port
  std::function<std::string()> metrics;    // returns Prometheus text; called on a thread of the endpoints
  std::function<std::string()> not_ready;  // returns the reason why the node is not ready; "" if it is ready
  std::function<std::string()> note;  // returns a note for the operator of a ready node; "" or empty function: none
  std::string version;
  std::function<std::string()> slow{};  // returns the JSON of /slow without waiting; empty function: no such page
  // Returns /plan, or /plan/N with the text of N. It may block for seconds. Empty function: no such pages.
  std::function<http::ServerResponse(std::optional<std::string_view> brokers)> plan{};
  std::function<std::unique_ptr<io::Stream>(std::unique_ptr<io::Stream>)> wrap{};  // adds TLS; may be empty
  // While the disk hangs, the functions for the pages may never return. /metrics then has only `hung_metrics`.
  std::function<bool()> is_disk_hung{};
  std::string hung_metrics{};
};

// Serves /metrics, /plan, /slow, /healthz, /readyz and /version from open() until destruction. One thread has all
// connections and answers /healthz, /slow and /version at once, whatever other requests are running, because an
// unanswered probe restarts the broker. /readyz and /metrics read every partition, and /metrics asks other brokers.
// Each has a thread of its own, for which at most kQueuedMax requests wait. /plan waits for the controller on the
// thread of /metrics. At most kPlansMax such requests are accepted at a time, so that they cannot hold up a scrape for
// long.
class HttpEndpoints {
 public:
  static constexpr size_t kQueuedMax = 16, kPlansMax = 2;
  // Errors: in_use with the address if the port is taken; invalid_argument if the address is not local.
  static Result<std::unique_ptr<HttpEndpoints>> open(HttpOptions options);
  ~HttpEndpoints();
  const io::Endpoint& at() const;

 private:
  struct State;
  explicit HttpEndpoints(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace millrace::app
