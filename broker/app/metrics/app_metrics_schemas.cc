// Metrics of the schema registry. They have no samples while it is off.
#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"

namespace millrace::app {

void add_schemas(Page& page, const std::optional<schemas::RegistryMetrics>& registry) {
  const schemas::RegistryMetrics values = registry.value_or(schemas::RegistryMetrics{});
  const auto gauge = [&](const char* name, const char* help, uint64_t value) {
    page.start(name, help, prometheus::MetricType::Gauge);
    if (registry) page.row(static_cast<double>(value), {});
  };
  const auto counter = [&](const char* name, const char* help, uint64_t value) {
    page.start(name, help, prometheus::MetricType::Counter);
    if (registry) page.count(value, {});
  };
  gauge("millrace_schemas_available",
        "1 if this broker's schema registry has caught up with the leader of _schemas and can store a new schema, "
        "otherwise 0.",
        values.is_available ? 1 : 0);
  gauge("millrace_schemas_stored", "Schemas in the registry, including soft-deleted ones.", values.schemas);
  gauge("millrace_schemas_subjects", "Subjects in the registry, including soft-deleted ones.", values.subjects);
  gauge("millrace_schemas_bytes", "Estimated memory of the stored schemas, which millrace.schemas.max.bytes limits.",
        values.bytes);
  gauge("millrace_schemas_faulty_records",
        "Records of _schemas that cannot be read, or that give an ID to a second schema. The broker's log has their "
        "offsets.",
        values.bad_records);
  counter("millrace_schemas_changes_total", "Changes that this broker has written to _schemas.", values.changes);
  counter("millrace_schemas_refused_batches_total", "Record batches that the validation of schema IDs has refused.",
          values.refused_batches);
  page.start("millrace_schemas_requests_total",
             "Requests to the schema registry, by outcome: succeeded, refused for a reason of the client, or failed.",
             prometheus::MetricType::Counter);
  if (!registry) return;
  page.count(values.succeeded, {{"outcome", "succeeded"}});
  page.count(values.refused, {{"outcome", "refused"}});
  page.count(values.failed, {{"outcome", "failed"}});
}

}  // namespace millrace::app
