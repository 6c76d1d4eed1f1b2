#pragma once

#include <string_view>

// The names of the operator's metrics, as users and dashboards read them.
namespace millrace::app {

struct MetricName {
  std::string_view name;
  std::string_view help;
};

inline constexpr MetricName kReconciliations{"millrace_operator_reconciliations_total",
                                             "Reconciliations, by kind of object and outcome."};
inline constexpr MetricName kReconcileSeconds{"millrace_operator_reconcile_seconds",
                                              "Duration of a reconciliation, in seconds."};
inline constexpr MetricName kOldestPass{
    "millrace_operator_oldest_pass_seconds",
    "Running time of the oldest reconciliation in progress, in seconds, or 0 if none is in progress."};
inline constexpr MetricName kQueueKeys{"millrace_operator_queue_objects",
                                       "Objects that wait for their reconciliation."};
inline constexpr MetricName kUserCertificateExpiry{
    "millrace_operator_user_certificate_expiry_timestamp_seconds",
    "End of the KafkaUser's certificate that expires first, in seconds since 1970."};
inline constexpr MetricName kQueueDropped{
    "millrace_operator_queue_dropped_total",
    "Objects that the operator did not queue because the queue was full. A later resync finds them."};

// Names that Prometheus' own client libraries use for every process.
inline constexpr MetricName kCpuSeconds{"process_cpu_seconds_total",
                                        "User and system CPU time of the process, in seconds."};
inline constexpr MetricName kResidentBytes{"process_resident_memory_bytes",
                                           "Resident memory of the process, in bytes."};
inline constexpr MetricName kOpenFiles{"process_open_fds",
                                       "Open file descriptors of the process, including connections."};

}  // namespace millrace::app
