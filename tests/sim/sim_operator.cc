#include "tests/sim/sim_operator.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "tests/sim/broker_configs.h"
#include "tests/sim/cluster.h"

#include "operator/api/manifest.h"
#include "operator/api/schema.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/desired/names.h"

namespace millrace::sim {
namespace {

constexpr std::chrono::milliseconds kLookInterval{50};  // as in local::Node
constexpr std::string_view kHuman = "somebody";
const kube::ObjectKey kCluster{"KafkaCluster", "default", "sim"};

// A broker that hangs counts once the controller has fenced it, or if no controller is left to do so.
std::vector<std::string> troubles_of(Cluster& cluster) {
  std::vector<std::string> troubles;
  const auto controls = [](const std::unique_ptr<SimNode>& node) {
    return node->is_running() && !node->is_suspended() && node->run()->quorum() != nullptr &&
           node->run()->quorum()->host().is_active();
  };
  if (std::none_of(cluster.nodes().begin(), cluster.nodes().end(), controls)) troubles.emplace_back("no controller");
  for (const SimTopic& topic : cluster.topics()) {
    for (int32_t index = 0; index < topic.partitions; ++index) {
      const metadata::PartitionImage* state = cluster.state({topic.name, index});
      if (state == nullptr) continue;
      const int32_t minimum = cluster.scope().changes_minimum ? 1 : topic.min_insync;
      if (state->leader != kNoBroker && state->isr.size() >= state->in_sync_needed(minimum)) continue;
      troubles.push_back(to_string(Place{topic.name, index}) + " at " + std::to_string(state->partition_epoch));
    }
  }
  return troubles;
}

}  // namespace

SimOperator::SimOperator(Cluster& cluster, uint64_t seed)
    : cluster_(cluster),
      random_(seed),
      fs_(seed + 1),
      loop_(cluster.world().scheduler.make_loop()),
      processes_(cluster, fs_),
      brokers_(cluster),
      kafka_({.network = &cluster.world().clients,
              .loop = loop_.get(),
              .clock = &cluster.world().clock,
              .run_loop = [&cluster] { cluster.step(); }}) {
  ENSURE(fs_.create_directories("/operator"));
  store_ = std::move(
      *local::Store::open({.directory = "/operator/state",
                           .fs = &fs_,
                           .clock = &cluster.world().clock,
                           .random = &random_,
                           .admit = [](const kube::Object& after, const kube::Object* before) -> Result<kube::Object> {
                             kube::Object filled = api::with_defaults(after);
                             TRY(api::check_object(filled, before));
                             return filled;
                           }}));
  pods_ = std::make_unique<local::Pods>(local::PodsOptions{
      .directory = "/operator",
      .program_directory = "",
      .client = store_.get(),
      .fs = &fs_,
      .clock = &cluster.world().clock,
      .runner = &processes_,
      .ports = &ports_,
      .probe = [this](const local::Probe& probe) { return cluster_.node_at(probe.port, kHttpPort).is_serving(); }});
}

SimOperator::~SimOperator() = default;

void SimOperator::start() {
  apply();
  begin_operator();
  look();
  check_health();
  check_ready();
}

void SimOperator::begin_operator() {
  engine_.reset();
  unusable_since_.clear();
  api_ = std::make_unique<kube::FaultyClient>(*store_);
  api_->on_remove([this](const kube::ObjectKey& key) {
    for (const auto& node : cluster_.nodes()) {
      const bool is_its_pod = key.kind == "Pod" && key.name == desired::pod_name(kCluster.name, node->id().value());
      if (is_its_pod) cluster_.check_permit(*node);
    }
  });
  const desired::Defaults defaults{.version = "1", .is_local = true};
  engine_ =
      controller::Engine::create(
          {api_.get(), &kafka_, &brokers_, &cluster_.world().clock, defaults, {}, controller::kafka_kinds(defaults)})
          .value();
}

// Runs the local node and the operator as often as the product does.
void SimOperator::look() {
  ENSURE(store_->pump());
  if (is_checking_) return cluster_.world().later(kLookInterval, [this] { look(); });
  ENSURE(local::reconcile_stateful_sets(*store_));
  static_cast<void>(static_cast<bool>(pods_->step()));  // the status of a pod reports why it cannot start
  ENSURE(store_->pump());
  while (engine_->work_once()) {
  }
  ENSURE(store_->pump());
  if (api_->is_dead()) {
    cluster_.world().trace.line("the operator starts again");
    begin_operator();
  }
  cluster_.world().later(kLookInterval, [this] { look(); });
}

// Runs while a pass waits for a broker, as on the product's other threads. No pass begins meanwhile, because with one
// stack the check could not end before that pass.
void SimOperator::check_health() {
  is_checking_ = true;
  ENSURE(store_->pump());
  const TimePoint begun = cluster_.world().clock.now();
  while (engine_->work_once(controller::Priority::check)) {
  }
  if (const Duration time = cluster_.world().clock.now() - begun; time > std::chrono::seconds(1)) {
    cluster_.world().trace.line("a health check took " + std::to_string(time.count() / 1'000'000) + " ms");
  }
  is_checking_ = false;
  cluster_.world().later(kLookInterval, [this] { check_health(); });
}

// Ready may outlast a partition that cannot be read or written only until the operator has had time to ask.
void SimOperator::check_ready() {
  constexpr std::chrono::seconds kTrueWithin{5};
  cluster_.world().later(kLookInterval, [this] { check_ready(); });
  const Result<kube::Object> object = store_->get(kCluster);
  const kube::Json* const ready = object ? object->condition("Ready") : nullptr;
  const TimePoint now = cluster_.world().clock.now();
  const auto before = std::exchange(unusable_since_, {});
  if (api_->is_dead() || ready == nullptr || (*ready)["status"] != "True") return;
  for (const std::string& trouble : troubles_of(cluster_)) {
    const TimePoint since = unusable_since_[trouble] = before.contains(trouble) ? before.at(trouble) : now;
    if (now - since > kTrueWithin)
      return cluster_.world().trace.violation("Ready implies readable and writable", trouble);
  }
}

void SimOperator::apply() {
  kube::Json config = kube::Json::object();
  for (const auto& [name, value] : broker_config()) config[name] = value;
  config["log.retention.check.interval.ms"] = std::to_string(setting_);
  const kube::Object wanted(kube::Json{{"apiVersion", "millrace.dev/v1alpha1"},
                                       {"kind", kCluster.kind},
                                       {"metadata", {{"name", kCluster.name}, {"namespace", kCluster.name_space}}},
                                       {"spec",
                                        {{"replicas", replicas_},
                                         {"rollout", {{"canarySeconds", 1}}},
                                         {"balancing", {{"afterSeconds", cluster_.scope().has_balancer ? 2 : 300}}},
                                         {"storage", {{"type", "persistent-claim"}, {"size", "1Gi"}}},
                                         {"config", std::move(config)}}}});
  const Result<kube::Object> applied = store_->apply(wanted, kHuman);
  ENSURE(applied);
  cluster_.world().trace.line("a cluster of " + std::to_string(replicas_) + " brokers is asked for, setting " +
                              std::to_string(setting_));
}

void SimOperator::disturb() {
  World& world = cluster_.world();
  switch (random_.below(4)) {
    case 0:
      world.trace.count("configurations changed");
      ++setting_;
      return apply();
    case 1:
      world.trace.count("numbers of brokers changed");
      replicas_ = 3 + static_cast<int64_t>(random_.below(3));
      return apply();
    case 2: {
      world.trace.count("crashes of the operator");
      const auto write = static_cast<int64_t>(random_.below(5));
      return api_->fault_at_write(
          write, random_.chance(2) ? kube::FaultyClient::Fault::dies_before : kube::FaultyClient::Fault::dies_after);
    }
    default:
      world.trace.count("watches lost");
      return api_->lose_watches();
  }
}

void SimOperator::calm_down() {
  cluster_.world().trace.line("nobody changes the manifest any more");
  api_->fault_at_write(-1, kube::FaultyClient::Fault::fails);  // no more faults
}

bool SimOperator::is_settled() {
  const Result<kube::Object> object = store_->get(kCluster);
  if (!object || object->number_at({"status", "observedGeneration"}) != object->generation()) return false;
  if (object->condition("RolloutFailed") != nullptr) {  // faults have killed updated brokers, so the user tries again
    cluster_.world().trace.count("rollouts that failed");
    ++setting_;
    apply();
    return false;
  }
  for (const kube::Json& condition : object->json()["status"]["conditions"]) {
    const bool wanted = condition["type"] == "Ready";
    if ((wanted || condition["type"] == "Progressing") && (condition["status"] == "True") != wanted) return false;
  }
  return object->number_at({"status", "readyReplicas"}) == replicas_ &&
         object->number_at({"status", "rollout", "done"}) == replicas_;
}

std::string SimOperator::describe() {
  const Result<kube::Object> object = store_->get(kCluster);
  return object ? object->json()["status"].dump() : object.error().to_string();
}

}  // namespace millrace::sim
