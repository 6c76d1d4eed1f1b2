#pragma once

#include <string>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "operator/app/metric_names.h"
#include "operator/kube/object.h"

namespace millrace::app {

// Builds metrics in Prometheus' text format. Rows belong to the metric that was started last.
class StatusPage {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  void start(const MetricName& name, prometheus::MetricType type = prometheus::MetricType::Gauge) {
    families_.push_back({std::string(name.name), std::string(name.help), type, {}});
  }
  prometheus::ClientMetric& row(double value, Labels labels) {
    prometheus::ClientMetric& metric = families_.back().metric.emplace_back();
    metric.label = std::move(labels);
    metric.gauge.value = metric.counter.value = value;
    return metric;
  }
  // Prometheus reserves the label `namespace` for the namespace of the operator's pod.
  void row(double value, const kube::ObjectKey& resource, Labels labels) {
    labels.insert(labels.begin(), {{"resource_namespace", resource.name_space}, {"name", resource.name}});
    row(value, std::move(labels));
  }
  void single(const MetricName& name, double value, prometheus::MetricType type = prometheus::MetricType::Gauge) {
    start(name, type);
    row(value, {});
  }
  std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  std::vector<prometheus::MetricFamily> families_;
};

}  // namespace millrace::app
