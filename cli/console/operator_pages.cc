#include "cli/console/operator_pages.h"

#include <future>

#include "broker/base/host_port.h"
#include "cli/console/broker_samples.h"
#include "cli/output/blocked.h"
#include "operator/api/kafka_topic.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/kube/http/api_client.h"

namespace millrace::cli {

using kube::Json;

namespace {

constexpr size_t kParallelPagesMax = 3, kMetricsBytesMax = 16U << 20, kShownEventsMax = 100;

Json owner_json(const std::string& name, const std::string& text) {
  const kube::Object object(Json::parse(text));
  const std::optional<ConditionView> ready = ready_of(object);
  return {{"name", name},
          {"object", object.key().to_string()},
          {"ready", ready && ready->status == "True"},
          {"message", ready ? ready->message : ""},
          {"spec", object.json().at("spec")},
          {"status", object.json().value("status", Json::object())}};
}

// Newest first.
Json events_json(const kube::Object& cluster, const std::vector<kube::Object>& events) {
  Json::array_t rows;
  for (const kube::Object& event : events) {
    if (event.text_at({"regarding", "uid"}) != cluster.uid()) continue;
    const std::string again = event.text_at({"series", "lastObservedTime"});
    rows.push_back({{"time", again.empty() ? event.text_at({"eventTime"}) : again},
                    {"type", event.text_at({"type"})},
                    {"reason", event.text_at({"reason"})},
                    {"message", event.text_at({"note"})}});
  }
  std::sort(rows.begin(), rows.end(), [](const Json& a, const Json& b) { return a.at("time") > b.at("time"); });
  rows.resize(std::min(rows.size(), kShownEventsMax));
  return rows;
}

}  // namespace

OperatorPages::OperatorPages(const Clock& clock, Target target, bool is_in_pod)
    : clock_(clock),
      target_(std::move(target)),
      key_{"KafkaCluster", target_.name_space, target_.cluster_name},
      is_in_pod_(is_in_pod),
      metrics_(clock),
      slow_(clock),
      topics_(clock),
      users_(clock),
      groups_(clock),
      schemas_(clock),
      connects_(clock) {}

Result<Json> OperatorPages::status() {
  const Result<kube::Object> cluster = target_.objects->get(key_);
  if (!cluster) return Error{Errc::io, cluster.error().to_string()};
  Json result = why_json(*cluster, blocks_of(*cluster, clock_.wall_ms()), /*is_running=*/true);
  // Other parts of the specification, such as `config` and `template`, can contain secrets.
  Json spec = Json::object();
  for (const char* field : {"replicas", "autoscaling", "balancing"}) {
    if (cluster->has({"spec", field})) spec[field] = cluster->json()["spec"][field];
  }
  result["cluster"] = {{"metadata", {{"name", key_.name}, {"namespace", key_.name_space}}},
                       {"spec", std::move(spec)},
                       {"status", cluster->json().value("status", Json::object())}};
  const Result<std::vector<kube::Object>> events = target_.objects->events_about(key_);
  result["events"] = events ? events_json(*cluster, *events) : Json::array();
  if (!events) result["warnings"].push_back({{"reason", "NoEvents"}, {"message", events.error().to_string()}});
  return result;
}

Result<std::vector<BrokerView>> OperatorPages::brokers() const {
  TRY_ASSIGN(const auto pods, controller::observe_pods(*target_.objects, key_.name_space, key_.name));
  std::vector<BrokerView> all;
  for (const plan::PodFacts& pod : pods) {
    BrokerView broker{.id = pod.ordinal, .pod = pod.name, .is_ready = pod.is_ready};
    if (const auto port = pod.local_ports.find(std::string(desired::kHttpPortName)); port != pod.local_ports.end()) {
      broker.http = host_port("127.0.0.1", static_cast<uint16_t>(port->second));
    }
    all.push_back(std::move(broker));
  }
  return all;
}

Result<std::string> OperatorPages::page_of(const BrokerView& broker, const PageRequest& request) const {
  if (!is_in_pod_) return read_page({.name_space = key_.name_space}, broker, target_.proxy, request);
  TRY_ASSIGN(const kube::Object pod, target_.objects->get({"Pod", key_.name_space, broker.pod}));
  const std::string address = pod.text_at({"status", "podIP"});
  return read_page(address.empty() ? "" : host_port(address, desired::kHttpPort), request);
}

Result<Json> OperatorPages::ask_all(const PageRequest& request, Reduce reduce) const {
  TRY_ASSIGN(const std::vector<BrokerView> all, brokers());
  std::vector<Json> answers(all.size());
  std::atomic<size_t> next = 0;
  const auto work = [&] {
    for (size_t i = next++; i < all.size(); i = next++) {
      const Timestamp time = clock_.wall_ms();
      const Result<std::string> page = page_of(all[i], request);
      answers[i] = page ? reduce(*page) : Json{{"message", page.error().context}};
      answers[i].update({{"id", all[i].id}, {"timestamp", time}});
    }
  };
  std::vector<std::future<void>> threads(kParallelPagesMax);
  for (auto& thread : threads) thread = std::async(std::launch::async, work);
  for (auto& thread : threads) thread.get();
  Json result{{"timestamp", clock_.wall_ms()}, {"brokers", Json::array()}, {"problems", Json::array()}};
  for (Json& answer : answers) {
    Json& list = result[answer.contains("message") ? "problems" : "brokers"];
    list.push_back(std::move(answer));
  }
  return result;
}

Result<Json> OperatorPages::metrics() {
  TRY_ASSIGN(const auto shared,
             metrics_.get([&] { return ask_all({.path = "/metrics", .bytes_max = kMetricsBytesMax}, sample_of); }));
  return *shared;
}

Result<Json> OperatorPages::slow_requests() {
  TRY_ASSIGN(const auto shared,
             slow_.get([&] { return ask_all({"/slow"}, [](std::string_view page) { return Json::parse(page); }); }));
  return *shared;
}

// Every broker asks the same controller, so one that is ready suffices.
Result<Json> OperatorPages::plan(const console::Arguments& given) {
  TRY_ASSIGN(const uint32_t replicas, given.number("replicas"));
  TRY_ASSIGN(const std::vector<BrokerView> all, brokers());
  const auto ready = std::find_if(all.begin(), all.end(), [](const BrokerView& one) { return one.is_ready; });
  if (ready == all.end()) return Error{Errc::io, "no broker is ready"};
  TRY_ASSIGN(const std::string page, page_of(*ready, {replicas == 0 ? "/plan" : "/plan/" + std::to_string(replicas)}));
  return Json::parse(page);
}

Result<std::shared_ptr<const Owners>> OperatorPages::owners(const std::string& kind, bool must_be_current) {
  console::Cached<Owners>* cache = &topics_;
  if (kind == "KafkaUser") cache = &users_;
  if (kind == "KafkaGroup") cache = &groups_;
  if (kind == "KafkaSchema") cache = &schemas_;
  auto found = cache->get([&] { return list_owners(target_, kind); }, must_be_current);
  if (found) return found;
  return Error{Errc::io, "the console cannot tell what the " + kind + " resources own: " + found.error().to_string()};
}

Result<std::optional<kube::Object>> OperatorPages::owner_of(const std::string& kind, const std::string& name,
                                                            bool must_be_current) {
  TRY_ASSIGN(const auto all, owners(kind, must_be_current));
  return all->contains(name) ? std::optional(kube::Object(Json::parse(all->at(name)))) : std::nullopt;
}

Result<Json> OperatorPages::named_owners(const std::string& kind, const console::Arguments& given) {
  TRY_ASSIGN(const auto all, owners(kind));
  Json rows = Json::array();
  for (const std::string& name : given.list("names")) {
    if (all->contains(name)) rows.push_back(owner_json(name, all->at(name)));
  }
  return rows;
}

Result<Json> OperatorPages::all_owners(const std::string& kind) {
  TRY_ASSIGN(const auto all, owners(kind));
  Json rows = Json::array();
  for (const auto& [name, text] : *all) rows.emplace_back(owner_json(name, text))["spec"].erase("acls");
  return rows;
}

Result<std::shared_ptr<const ConnectResources>> OperatorPages::connect_resources() {
  auto found = connects_.get([&]() -> Result<ConnectResources> {
    TRY_ASSIGN(const kube::Object cluster, target_.objects->get(key_));
    return connect_resources_of(*target_.objects, cluster);
  });
  if (found) return found;
  return Error{Errc::io, found.error().to_string()};
}

}  // namespace millrace::cli
