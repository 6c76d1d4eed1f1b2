#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"

namespace millrace::app {

void add_object_store(Page& page, const MetricSources& sources) {
  if (sources.object_store == nullptr) return;
  using Of = objects::ObjectMetrics::OfOperation;
  const objects::ObjectMetrics& metrics = *sources.object_store;
  const auto by_operation = [&](const std::function<void(const Of&, Page::Labels)>& add) {
    for (size_t i = 0; i < metrics.operations.size(); ++i) {
      add(metrics.operations[i], {{"operation", objects::kOperationNames[i]}});
    }
  };
  page.gauge("millrace_object_store_up",
             "1 if the broker could write, read, list and delete an object in its last check, and 0 otherwise.",
             sources.load.object_store_problem == "" ? 1 : 0);
  page.start("millrace_object_store_requests_total", "Requests to the object store, including retries.",
             prometheus::MetricType::Counter);
  by_operation([&](const Of& of, Page::Labels labels) { page.count(of.requests.value(), std::move(labels)); });
  page.start("millrace_object_store_failed_requests_total",
             "Requests to the object store that failed, even if a retry succeeded. A missing object is no failure.",
             prometheus::MetricType::Counter);
  by_operation([&](const Of& of, Page::Labels labels) { page.count(of.failed_requests.value(), std::move(labels)); });
  page.start("millrace_object_store_request_seconds", "Duration of requests to the object store, in seconds.",
             prometheus::MetricType::Histogram);
  by_operation([&](const Of& of, Page::Labels labels) { page.histogram(of.durations, std::move(labels)); });
  page.counter("millrace_object_store_sent_bytes_total", "Bytes in the bodies of requests to the object store.",
               metrics.sent_bytes);
  page.counter("millrace_object_store_received_bytes_total", "Bytes in the bodies of the object store's responses.",
               metrics.received_bytes);
  page.counter("millrace_object_store_credential_failures_total",
               "Failed attempts to get or renew the credentials for the object store.", metrics.credential_failures);
}

}  // namespace millrace::app
