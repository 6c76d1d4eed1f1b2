// Metrics of the traffic within and between zones.

#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"

namespace millrace::app {

void add_zones(Page& page, const zones::ZoneMetrics& metrics) {
  using zones::Locality;
  constexpr zones::ByLocality<const char*> kNames{{"same", "cross", "unknown"}};
  page.start(
      "millrace_zone_bytes_total",
      "Size of the records that this broker received from producers or sent to followers and consumers, in "
      "bytes, by cause and by whether the other end is in the same zone. A broker without a rack counts nothing.",
      prometheus::MetricType::Counter);
  const auto show = [&](const char* cause, const zones::ZoneBytes& bytes) {
    for (const Locality each : zones::kLocalities)
      page.count(bytes[each], {{"cause", cause}, {"locality", kNames[each]}});
  };
  show("producers", metrics.producers);
  show("replication", metrics.replication);
  show("consumers", metrics.consumers);
  show("moves", metrics.moves);
  page.start(
      "millrace_zone_consumer_bytes_total",
      "Size of the records that this broker sent to consumers in another or an unknown zone, in bytes, by group, "
      "or by client ID if the group is unknown. Beyond 1,000 groups or 100 client IDs, both labels are empty.",
      prometheus::MetricType::Counter);
  for (const zones::ConsumerRow& row : metrics.rows) {
    for (const Locality each : {Locality::cross, Locality::unknown}) {
      page.count(row.bytes[each], {{"group", row.group}, {"client_id", row.client_id}, {"locality", kNames[each]}});
    }
  }
}

}  // namespace millrace::app
