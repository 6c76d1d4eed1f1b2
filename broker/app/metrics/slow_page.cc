#include "broker/app/metrics/slow_page.h"

#include <nlohmann/json.hpp>

#include "broker/protocol/api_key.h"

namespace millrace::app {

std::string slow_page(const server::Server& server, BrokerId self, const Clock& clock) {
  using Json = nlohmann::ordered_json;
  constexpr size_t kClientIdBytesMax = 256;
  const auto in_ms = [](Duration time) {
    const int64_t microseconds = time / std::chrono::microseconds(1);
    return static_cast<double>(microseconds) / 1000;
  };
  const TimePoint now = clock.now();
  const Timestamp wall_ms = clock.wall_ms();
  Json requests = Json::array();
  for (const server::SlowRequest& slow : server::RequestTimes::slowest(server.request_times(), now)) {
    const server::RequestTrace& trace = slow.trace;
    Json stages;
    for (size_t i = 0; i < server::kStages.size(); ++i)
      stages[std::string(server::kStages[i])] = in_ms(trace.time_in(i));
    requests.push_back({{"broker", self.value()},
                        {"timestamp", wall_ms - (now - trace.marks.front()) / std::chrono::milliseconds(1)},
                        {"api", protocol::name(trace.api)},
                        {"version", trace.version},
                        {"correlationId", trace.correlation_id},
                        {"user", slow.connection->principal.user},
                        {"client", trace.client_id->substr(0, kClientIdBytesMax)},
                        {"address", slow.connection->peer.to_string()},
                        {"requestBytes", trace.request_bytes},
                        {"responseBytes", trace.response_bytes},
                        {"complete", slow.is_complete},
                        {"throttleMs", trace.throttle.count()},
                        {"delayMs", in_ms(slow.delay)},
                        {"totalMs", in_ms(trace.total())},
                        {"stagesMs", std::move(stages)}});
  }
  // A client id need not be UTF-8.
  return Json{{"requests", std::move(requests)}}.dump(2, ' ', /*ensure_ascii=*/true, Json::error_handler_t::replace) +
         "\n";
}

}  // namespace millrace::app
