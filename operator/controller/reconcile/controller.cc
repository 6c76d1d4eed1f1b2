#include "operator/controller/reconcile/controller.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/controller/execute/spec_errors.h"
#include "operator/controller/logger.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"

namespace millrace::controller {

namespace {

constexpr std::array<std::string_view, 7> kWatchedKinds{"KafkaCluster", "KafkaTopic",          "StatefulSet", "Pod",
                                                        "Service",      "PodDisruptionBudget", "ConfigMap"};

// Everything that a cluster owns has this label. Without it, the operator would receive all pods and ConfigMaps of the
// Kubernetes cluster.
std::string_view label_of(std::string_view kind) { return kind.starts_with("Kafka") ? "" : desired::kClusterLabel; }

// Kind of the keys in the queue that restart a lost watch. Their name is the watched kind.
constexpr std::string_view kLostWatch = "LostWatch";
constexpr int kCheckers = 3;  // threads for health checks
constexpr int kMirrorWorkers = 4;
constexpr std::chrono::seconds kCountsDelay{1};
constexpr std::chrono::seconds kStatusDelay{5};  // after a change of the status only, mostly by the operator
// Kind of the keys in the queue for topics that changed during their own pass. Mostly the pass changed them.
constexpr std::string_view kChangedMeanwhile = "ChangedMeanwhile";
constexpr std::chrono::milliseconds kPassTime{200};  // most passes are shorter
constexpr std::chrono::seconds kPassMax{120};        // a call ends after 10 s at most, and a pass makes few

std::string all_but_status(const kube::Object& cluster) {
  kube::Json metadata = cluster.json()["metadata"];
  metadata.erase("resourceVersion");
  return metadata.dump();  // includes the generation of the specification
}

// The part of a cluster on which its topics depend: whether it exists and is reachable. Never empty.
std::string what_matters_to_topics(const kube::Object& cluster) {
  std::string result = cluster.uid() + " " + std::to_string(cluster.generation()) + (cluster.is_deleting() ? " x" : "");
  result += cluster.annotation(desired::kPaused);
  result += cluster.text_at({"status", "restore", "stage"});
  if (!cluster.has({"status"})) return result;
  const kube::Json& status = cluster.json()["status"];
  if (status.contains("listeners")) result += status["listeners"].dump();
  const kube::Json* const ready = cluster.condition("Ready");
  return ready == nullptr ? result : result + ready->value("status", "");
}

struct PassCounters {
  Counter& passes;
  Counter& failures;
  Counter& invalid;
};
PassCounters counters_of(ControllerMetrics& metrics, std::string_view kind) {
  if (kind == "KafkaCluster") return {metrics.cluster_passes, metrics.cluster_failures, metrics.cluster_invalid};
  if (kind == "KafkaUser") return {metrics.user_passes, metrics.user_failures, metrics.user_invalid};
  if (kind == "KafkaGroup") return {metrics.group_passes, metrics.group_failures, metrics.group_invalid};
  if (kind == "KafkaMirror") return {metrics.mirror_passes, metrics.mirror_failures, metrics.mirror_invalid};
  if (kind == "KafkaSchema") return {metrics.schema_passes, metrics.schema_failures, metrics.schema_invalid};
  return {metrics.topic_passes, metrics.topic_failures, metrics.topic_invalid};
}

}  // namespace

Controller::Controller(ControllerOptions options)
    : options_(std::move(options)),
      name_spaces_(options_.name_spaces.empty() ? std::vector<std::string>{""} : options_.name_spaces),
      queue_(*options_.clock),
      checks_(*options_.clock),
      mirrors_(*options_.clock),
      reconciler_(*options_.kube, {*options_.kafka, *options_.brokers}, *options_.clock, options_.defaults,
                  name_spaces_) {
  reconciler_.on_new_keys([this](const kube::ObjectKey& cluster) { add_dependents_of(cluster); });
}

Result<std::unique_ptr<Controller>> Controller::start(ControllerOptions options) {
  std::unique_ptr<Controller> controller(new Controller(std::move(options)));
  TRY(controller->watch_all());
  for (int i = 0; i < controller->options_.workers; ++i) {
    controller->workers_.emplace_back([self = controller.get()] { self->run(); });
  }
  for (int i = 0; i < kCheckers; ++i) {
    controller->workers_.emplace_back([self = controller.get()] {
      while (const std::optional<kube::ObjectKey> key = self->checks_.take()) self->check_health(*key);
    });
  }
  for (int i = 0; i < kMirrorWorkers; ++i) {
    controller->workers_.emplace_back([self = controller.get()] {
      while (const std::optional<kube::ObjectKey> key = self->mirrors_.take()) self->work_on(*key);
    });
  }
  return controller;
}

Controller::~Controller() { stop(); }

void Controller::stop() {
  queue_.close();
  checks_.close();
  mirrors_.close();
  for (std::thread& worker : workers_) worker.join();
  workers_.clear();
  watches_.clear();
}

Status Controller::watch_all() {
  for (const std::string& name_space : name_spaces_) {
    for (const std::string_view kind : kWatchedKinds) watches_.push_back({std::string(kind), name_space});
    // An installation that manages its own definitions and rights may lack those for these kinds.
    for (const std::string_view kind : {"KafkaUser", "KafkaGroup", "KafkaMirror", "KafkaSchema"}) {
      if (options_.defaults.is_local && kind == "KafkaUser") continue;
      // The first pass over a KafkaTopic must know the KafkaMirrors, which their watch may report later.
      const bool is_mirror = kind == "KafkaMirror";
      const kube::Labels labels = is_mirror ? kube::Labels() : kube::Labels{{"millrace.dev/none", "none"}};
      const auto listed = options_.kube->list(kind, name_space, labels);
      if (listed) {
        if (is_mirror) {
          for (const kube::Object& mirror : *listed) {
            reconciler_.mirrors().put(mirror);
            add(mirror.key());  // in case it is deleted before the watch begins
          }
        }
        watches_.push_back({std::string(kind), name_space});
      } else if (listed.error().code == Errc::not_found || listed.error().code == Errc::permission_denied) {
        kLog.warn("ignoring " + std::string(kind) + "s until the next start", {{"why", listed.error().to_string()}});
      } else {
        return listed.error();
      }
    }
  }
  for (Watched& watched : watches_) TRY(watch(watched));  // their callbacks refer to elements of the vector
  return ok();
}

Status Controller::watch(Watched& watched) {
  TRY_ASSIGN(watched.watch,
             options_.kube->watch({watched.kind, watched.name_space, label_of(watched.kind)},
                                  [this, &watched](const kube::WatchEvent& event) { on_event(watched, event); }));
  return ok();
}

kube::ObjectKey Controller::lost_key(const Watched& watched) {
  return {std::string(kLostWatch), watched.name_space, watched.kind};
}

void Controller::add(const kube::ObjectKey& key, Duration delay) {
  if (!queue_of(key).add(key, delay)) metrics_.dropped_keys.add();
  metrics_.queue_keys.set(static_cast<int64_t>(queue_.size()));
}

void Controller::add_all(const std::vector<kube::ObjectKey>& keys) {
  for (const kube::ObjectKey& key : keys) add(key);
}

void Controller::on_event(const Watched& watched, const kube::WatchEvent& event) {
  if (event.change == kube::Change::lost) return add(lost_key(watched));
  if (watched.kind.starts_with("Kafka")) {
    if (event.change == kube::Change::deleted) {
      statuses_.forget(event.object.key());
    } else {
      statuses_.note(event.object);
    }
  }
  if (watched.kind == "KafkaTopic") return on_topic(event);
  if (watched.kind == "KafkaCluster") return on_cluster(event);
  if (watched.kind == "KafkaUser") return on_dependent(event);
  if (watched.kind == "KafkaGroup") return on_indexed(reconciler_.groups(), event);
  if (watched.kind == "KafkaSchema") return on_indexed(reconciler_.schemas(), event);
  if (watched.kind == "KafkaMirror") return on_mirror(event);
  const std::string cluster = event.object.label(desired::kClusterLabel);
  if (cluster.empty()) return;
  const kube::ObjectKey key{"KafkaCluster", event.object.name_space(), cluster};
  if (watched.kind == "Pod") reconciler_.clusters().forget(key);
  reconciler_.memory().forget(key);
  add(key);
}

void Controller::on_topic(const kube::WatchEvent& event) {
  const kube::Object& topic = event.object;
  const bool is_gone = event.change == kube::Change::deleted;
  // The next oldest object for the same topic may have waited for the end of this one.
  if (is_gone || topic.is_deleting()) add_all(reconciler_.topics().claims_like(topic));
  if (is_gone) {
    reconciler_.topics().forget(topic.name_space(), topic.name(), topic.uid());
  } else {
    reconciler_.topics().put(topic);
    reconciler_.topics().note_told(topic);
  }
  if (!is_gone && queue_.is_worked_on(topic.key())) {
    add({std::string(kChangedMeanwhile), topic.name_space(), topic.name()}, kPassTime);
  } else if (is_gone || reconciler_.topics().has_news(topic.name_space(), topic.name())) {
    add(topic.key());
  }
  // The status of the cluster counts partitions. The delay combines changes of many topics.
  add(api::cluster_of(topic), kCountsDelay);
}

void Controller::on_cluster(const kube::WatchEvent& event) {
  const kube::Object& cluster = event.object;
  const bool is_gone = event.change == kube::Change::deleted;
  const SeenCluster now =
      is_gone ? SeenCluster() : SeenCluster{all_but_status(cluster), what_matters_to_topics(cluster)};
  std::optional<SeenCluster> before;
  {
    const MutexLock lock(mutex_);
    if (auto seen = seen_clusters_.extract(cluster.key())) before = std::move(seen.mapped());
    if (!is_gone) seen_clusters_.emplace(cluster.key(), now);
  }
  if (is_gone) {
    reconciler_.health().forget(cluster.key());
  } else {
    reconciler_.health().note(cluster);
    checks_.add(cluster.key(), HealthChecks::kInterval);
  }
  const bool is_status_alone = before && before->asked_for == now.asked_for;
  if (!is_status_alone) reconciler_.memory().forget(cluster.key());
  add(cluster.key(), is_status_alone ? Duration(kStatusDelay) : Duration::zero());
  if (before && before->to_topics == now.to_topics) return;
  reconciler_.clusters().forget(cluster.key());
  reconciler_.steady().forget_all_of(cluster.key());
  add_all(reconciler_.topics().topics_of(cluster.key()));
  add_dependents_of(cluster.key());
}

void Controller::on_indexed(TopicIndex& index, const kube::WatchEvent& event) {
  const kube::Object& object = event.object;
  if (event.change == kube::Change::deleted) {
    index.forget(object.name_space(), object.name(), object.uid());
    add_all(index.claims_like(object));
  } else {
    index.put(object);
  }
  on_dependent(event);
}

void Controller::on_mirror(const kube::WatchEvent& event) {
  if (event.change == kube::Change::deleted) {
    reconciler_.mirrors().forget(event.object.key());
  } else {
    reconciler_.mirrors().put(event.object);
  }
  on_dependent(event);
}

void Controller::on_dependent(const kube::WatchEvent& event) {
  const kube::Object& object = event.object;
  const MutexLock lock(mutex_);
  if (event.change == kube::Change::deleted) {
    seen_dependents_.erase(object.key());
    return;
  }
  const SeenDependent now{api::cluster_of(object), all_but_status(object),
                          kube::time_of(object.text_at({"status", "certificateExpires"}))};
  if (std::exchange(seen_dependents_[object.key()], now).asked_for != now.asked_for) add(object.key());
}

std::optional<UserCertificate> Controller::first_to_expire() const {
  std::optional<UserCertificate> first;
  const MutexLock lock(mutex_);
  for (const auto& [user, seen] : seen_dependents_) {
    if (seen.expires_ms && (!first || *seen.expires_ms < first->expires_ms)) first = {user, *seen.expires_ms};
  }
  return first;
}

void Controller::add_dependents_of(const kube::ObjectKey& cluster) {
  const MutexLock lock(mutex_);
  for (const auto& [key, seen] : seen_dependents_) {
    if (seen.cluster == cluster) add(key);
  }
}

Status Controller::watch_again(const kube::ObjectKey& key) {
  const auto watched =
      std::find_if(watches_.begin(), watches_.end(), [&](const Watched& each) { return lost_key(each) == key; });
  watched->watch.reset();
  TRY(watch(*watched));
  kLog.info("watch restarted", {{"kind", watched->kind}, {"namespace", watched->name_space}});
  TRY(look_at_all(watched->name_space));
  add_all(statuses_.keys(watched->kind, watched->name_space));  // a pass over a deleted resource ends its metrics
  return ok();
}

Status Controller::look_at_all(const std::string& name_space) {
  reconciler_.steady().forget_all();
  reconciler_.clusters().forget_all();
  reconciler_.memory().forget_all();
  TRY_ASSIGN(const std::vector<kube::Object> topics, list_topics(*options_.kube, reconciler_.topics(), name_space));
  for (const kube::Object& topic : topics) add(topic.key());
  TRY_ASSIGN(const std::vector<kube::Object> clusters, options_.kube->list("KafkaCluster", name_space, {}));
  const MutexLock lock(mutex_);
  for (const kube::Object& cluster : clusters) add(cluster.key());
  for (const auto& [gone, seen] : seen_clusters_) add(gone);  // a pass over a deleted cluster forgets it
  return ok();
}

std::string Controller::why_not_ready() const {
  for (const Watched& watched : watches_) {
    if (queue_.contains(lost_key(watched))) return "the watch of " + watched.kind + " was lost and is being restarted";
  }
  if (queue_.longest_work() <= kPassMax) return {};
  return "a reconciliation has been running for more than " + std::to_string(kPassMax.count()) + " s";
}

void Controller::run() {
  while (const std::optional<kube::ObjectKey> key = queue_.take()) {
    work_on(*key);
    metrics_.queue_keys.set(static_cast<int64_t>(queue_.size()));
  }
}

void Controller::check_health(const kube::ObjectKey& cluster) {
  const HealthChecks::Found found = reconciler_.health().check(cluster);
  if (found == HealthChecks::Found::change) {
    reconciler_.memory().forget(cluster);
    add(cluster);
  }
  if (found != HealthChecks::Found::no_cluster) checks_.add(cluster, HealthChecks::kInterval);
  checks_.done(cluster);
}

void Controller::work_on(const kube::ObjectKey& key) {
  if (key.kind == kLostWatch) {
    const Status again = watch_again(key);
    if (!again) kLog.warn("cannot restart watch", {{"error", again.error().to_string()}});
    if (again) {
      queue_.forget_failures(key);
    } else {
      queue_.add_after_failure(key);
    }
    return queue_.done(key);
  }
  if (key.kind == kChangedMeanwhile) {
    if (reconciler_.topics().has_news(key.name_space, key.name)) add({"KafkaTopic", key.name_space, key.name});
    return queue_.done(key);
  }
  if (key.kind == "KafkaTopic") {
    if (const auto rest = reconciler_.rest(key)) {
      queue_.add(key, *rest);
      return queue_.done(key);
    }
  }
  const TimePoint begin = options_.clock->now();
  const bool is_cluster = key.kind == "KafkaCluster";
  const std::optional<Outcome> look = is_cluster ? reconciler_.look_at_brokers(key) : std::nullopt;
  const Result<Outcome> outcome = look ? Result<Outcome>(*look) : reconciler_.reconcile(key);
  metrics_.pass_duration.record(options_.clock->now() - begin);
  const PassCounters counters = counters_of(metrics_, key.kind);
  counters.passes.add();
  Queue& queue = queue_of(key);
  if (outcome) {
    queue.forget_failures(key);
    if (!outcome->exists) statuses_.forget(key);
    if (outcome->did_steps) {
      queue.add(key);
    } else if (outcome->exists) {
      queue.add(key, outcome->check_again);
    }
  } else if (outcome.error().code == Errc::conflict || outcome.error().code == Errc::shutting_down) {
    // Somebody else has changed the object, or the operator is stopping. Neither is a failure.
    queue.add_after_failure(key);
  } else if (is_spec_error(outcome.error().code)) {
    counters.invalid.add();
    kLog.info("specification rejected", {{"object", key.to_string()}, {"error", outcome.error().to_string()}});
    queue.add_after_failure(key);
  } else {
    counters.failures.add();
    kLog.warn("reconciliation failed", {{"object", key.to_string()}, {"error", outcome.error().to_string()}});
    queue.add_after_failure(key);
  }
  queue.done(key);
}

}  // namespace millrace::controller
