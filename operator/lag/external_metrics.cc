#include "operator/lag/external_metrics.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "broker/base/url.h"
#include "operator/kube/time.h"
#include "operator/lag/utilization.h"

namespace millrace::lag {

namespace {

using kube::Json;

constexpr const char* kGroupVersion = "external.metrics.k8s.io/v1beta1";
constexpr const char* kListKind = "ExternalMetricValueList";
constexpr double kValueMax = 9e15;  // Kubernetes computes with thousandths in 64 bits

// Names go into requests to the API server, so they may have only the characters of a label's value.
bool is_label_value(std::string_view text) {
  return !text.empty() && is_alphanumeric(text.substr(0, 1), "") && is_alphanumeric(text, "-_.");
}

Result<kube::Labels> labels_in(std::string_view selector, bool is_of_group) {
  const auto wrong = [is_of_group](const std::string& why) {
    return Error{Errc::invalid_argument,
                 why + (is_of_group ? "; use matchLabels with cluster and group, and optionally topic and namespace"
                                    : "; use matchLabels with cluster, and optionally namespace")};
  };
  kube::Labels labels;
  while (!selector.empty()) {
    const std::string term(selector.substr(0, selector.find(',')));
    selector.remove_prefix(std::min(term.size() + 1, selector.size()));
    const std::string name = term.substr(0, term.find('='));
    const std::string value = term.substr(std::min(term.find_first_not_of('=', name.size()), term.size()));
    const bool is_known =
        name == "cluster" || name == "namespace" || (is_of_group && (name == "group" || name == "topic"));
    if (!is_known || !is_label_value(value) || !labels.emplace(name, value).second) {
      return wrong("the selector cannot have \"" + term + "\"");
    }
  }
  if (!labels.contains("cluster")) return wrong("the selector lacks cluster");
  if (is_of_group && !labels.contains("group")) return wrong("the selector lacks group");
  return labels;
}

Json resource_list() {
  Json resources = Json::array();
  const auto add = [&](std::string_view name) {
    resources.push_back({{"name", std::string(name)},
                         {"singularName", ""},
                         {"namespaced", true},
                         {"kind", kListKind},
                         {"verbs", Json::array({"get"})}});
  };
  for (const Measure& measure : kMeasures) add(measure.name);
  add(kUtilizationMetric);
  return {{"kind", "APIResourceList"}, {"apiVersion", "v1"}, {"groupVersion", kGroupVersion}, {"resources", resources}};
}

std::string quantity_of(double value) {
  const int64_t thousandths = std::llround(std::min(value, kValueMax) * 1000);
  return thousandths % 1000 == 0 ? std::to_string(thousandths / 1000) : std::to_string(thousandths) + "m";
}

Result<double> find_utilization(kube::Client& kube, const kube::ObjectKey& key, Timestamp now) {
  const Result<kube::Object> cluster = kube.get(key);
  if (cluster) return utilization_of(*cluster, now);
  if (cluster.error().code == Errc::not_found) return Error{Errc::not_found, key.to_string() + " does not exist"};
  return cluster.error();
}

Result<Json> get(kube::Client& kube, ClusterLags& lags, std::string_view path, std::string_view selector,
                 Timestamp now) {
  const std::string root = std::string("/apis/") + kGroupVersion, namespaces = root + "/namespaces/";
  if (path == root || path == root + "/") return resource_list();
  if (!path.starts_with(namespaces)) return Error{Errc::not_found, "the path does not exist"};
  path.remove_prefix(namespaces.size());
  const std::string name_space(path.substr(0, path.find('/')));
  const std::string name(path.substr(std::min(name_space.size() + 1, path.size())));
  const auto measure = std::ranges::find(kMeasures, std::string_view(name), &Measure::name);
  const bool is_lag = measure != kMeasures.end();
  if ((!is_lag && name != kUtilizationMetric) || !is_label_value(name_space)) {
    return Error{Errc::not_found, "namespace " + name_space + " has no metric " + name};
  }
  TRY_ASSIGN(kube::Labels labels, labels_in(selector, is_lag));
  Json item{{"metricName", name}, {"metricLabels", labels}, {"timestamp", kube::time_text(now)}};
  labels.emplace("namespace", name_space);
  const LagQuery query{.cluster = {"KafkaCluster", labels["namespace"], labels["cluster"]},
                       .group = labels["group"],
                       .topic = labels["topic"],
                       .measure = static_cast<size_t>(measure - kMeasures.begin())};
  TRY_ASSIGN(const double value, is_lag ? lags.find(query) : find_utilization(kube, query.cluster, now));
  item["value"] = quantity_of(value);
  // One item, because an autoscaler adds all items up. That would be wrong for seconds.
  return Json{
      {"kind", kListKind}, {"apiVersion", kGroupVersion}, {"metadata", Json::object()}, {"items", Json::array({item})}};
}

Json failure_of(const Error& error) {
  using Code = std::pair<int, const char*>;
  const Code code = error.code == Errc::invalid_argument ? Code(400, "BadRequest")
                    : error.code == Errc::not_found      ? Code(404, "NotFound")
                                                         : Code(503, "ServiceUnavailable");
  return {{"kind", "Status"},   {"apiVersion", "v1"},    {"status", "Failure"},
          {"code", code.first}, {"reason", code.second}, {"message", error.context}};
}

}  // namespace

kube::http::HttpAnswer answer_metrics_request(kube::Client& kube, ClusterLags& lags, std::string_view path,
                                              std::string_view selector, Timestamp now) {
  const Result<Json> got = get(kube, lags, path, selector, now);
  const Json body = got ? *got : failure_of(got.error());
  return {.status = body.value("code", 200), .body = body.dump(-1, ' ', false, Json::error_handler_t::replace)};
}

}  // namespace millrace::lag
