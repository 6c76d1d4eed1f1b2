#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/io/sim/sim_random.h"
#include "operator/api/schema.h"
#include "operator/api/yaml_json.h"
#include "operator/app/services_test_support.h"
#include "operator/connect/run/kinds.h"
#include "operator/controller/engine/engine.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/desired/desired.h"
#include "operator/desired/names.h"
#include "operator/desired/quorum.h"
#include "operator/kube/kinds.h"
#include "operator/kube/time.h"
#include "operator/local/store.h"
#include "operator/sim/fake_cluster.h"
#include "operator/sim/faulty_client.h"

namespace millrace::app {

// The real engine with all kinds, on a model of Kubernetes that runs the pods of StatefulSets. A pod's CPU limit
// decides its fate: with 1m it crashes at once, with 2m a broker crashes while another one is down, and no node has
// 900.
class World {
 public:
  static constexpr std::chrono::seconds kTick{5};
  static constexpr int32_t kZones = 3;

  World() {
    kafka.share(brokers);
    kafka.on_registry([this](const auto& request) { return registry.answer(request); });
    kafka.on_mirrors([this](const auto& request) { return mirrors.answer(request); });
    kafka.on_change([this](bool is_done) { return api->on_outside_write(is_done); });
    brokers.on_change([this](bool is_done) { return api->on_outside_write(is_done); });
    brokers.set_voters({0, 1, 2});
    restart_operator();
  }
  ~World() { engine_.reset(); }

  void restart_operator() {
    engine_.reset();
    api = std::make_unique<kube::FaultyClient>(*store);
    const desired::Defaults defaults{.image = "m:1", .version = "1"};
    controller::EngineOptions options{
        api.get(), kafka_connector_.get(),           brokers_connector_.get(), &clock, defaults,
        {},        controller::kafka_kinds(defaults)};
    const auto dial = [this](const std::string& worker, const http::TlsContext&, const http::StopSignal*) {
      return [this, worker](const kafka_connect::RestRequest& request) -> Result<std::string> {
        if (api->is_dead()) return Error{Errc::connection_refused, "the operator has crashed"};
        return workers.answer(worker, request);
      };
    };
    const auto reader = [] { return [](const auto&, const auto&) { return kafka_connect::KafkaFacts(); }; };
    kafka_connect::add_connect_kinds({{defaults}, reader, dial, /*sends_on_threads=*/false}, options.kinds);
    engine_ = controller::Engine::create(std::move(options)).value();
  }

  // While `are_watches_late`, the operator works with an outdated cache.
  void tick(bool are_watches_late = false) {
    constexpr int kPassesMax = 500;
    run_pods();
    for (int pass = 0; !api->is_dead(); ++pass) {
      ASSERT_TRUE(are_watches_late || store->pump());
      if (!engine_->work_once()) break;
      ASSERT_LT(pass, kPassesMax) << "the operator spins";
    }
    if (api->is_dead()) restart_operator();
    brokers.move_on();
    clock.advance(kTick);
  }

  void apply(const std::string& manifest) {
    const auto read = api::read_yaml("m.yaml", manifest);
    ASSERT_TRUE(read) << read.error().context;
    const Result<kube::Object> present = store->get(read->front().object.key());
    if (present && present->is_deleting()) return;
    const Result<kube::Object> stored = store->apply(read->front().object, "user");
    ASSERT_TRUE(stored) << stored.error().to_string();
  }
  std::vector<kube::Object> all(std::string_view kind) { return store->list(kind, "", {}).value(); }
  // Unlike a deletion by the operator, it needs no permit.
  void lose_pod(const kube::Object& pod) {
    run_pods();  // The pods that the operator has deleted end first.
    if (!lives_.contains(pod.name())) return;
    set_up(lives_.at(pod.name()), false);
    ASSERT_TRUE(store->remove(pod.key(), ""));
  }
  // The brokers then wait without a metadata log, until the operator tells most voters to restore the backup.
  void lose_all_volumes() {
    run_pods();
    if (loss_) return;
    loss_ = Loss{clock.wall_ms(), {""}};
    brokers.set_log_lost(true);
    for (auto& [name, life] : lives_) {
      if (!life.is_broker) continue;
      const kube::Object pod = store->get(life.key).value();
      loss_->earlier_recoveries.insert(pod.annotation(desired::kLogFrom));
      set_up(life, false);
      ASSERT_TRUE(store->remove(life.key, "") && store->remove(claim_of(life.key), ""));
    }
  }
  static std::string cpu_of(const kube::Object& pod) {
    return kube::Object(pod.json()["spec"]["containers"][0]).text_at({"resources", "limits", "cpu"});
  }

  io::sim::SimClock clock;
  admin::FakeCluster kafka{3};
  admin::FakeClusterAdmin brokers{clock};
  ModelRegistry registry;
  ModelMirrors mirrors;
  ModelWorkers workers;
  std::array<int32_t, 6> zones{0, 1, 2, 0, 1, 2};  // by the ordinal of the pod
  int32_t lost_zone = -1;
  bool crashes_late = false;  // 10 s after the other broker has returned, from refilling its replicas
  // The brokers that the operator has stopped while they served, by the template that they got instead.
  std::map<std::string, std::set<int32_t>> restarted_with;

 private:
  io::sim::SimFileSystem fs_;
  io::sim::SimRandom random_{1};

 public:
  const std::unique_ptr<local::Store> store =
      local::Store::open(
          {.directory = "/state",
           .fs = &fs_,
           .clock = &clock,
           .random = &random_,
           .admit = [](const kube::Object& after, const kube::Object*) { return api::with_defaults(after); }})
          .value();
  std::unique_ptr<kube::FaultyClient> api;  // the operator's way to the store

 private:
  struct Life {
    kube::ObjectKey key;
    int32_t ordinal = 0;
    bool is_broker = false;
    std::string cpu;
    Timestamp since_ms = 0;
    bool is_up = false;
    int restarts = 0;
    Timestamp backs_off_until_ms = 0;
    Json last_end{};
    Json published{};
  };

  struct Loss {
    Timestamp at_ms = 0;
    std::set<std::string> earlier_recoveries;
  };

  void restore() {
    constexpr Timestamp kWorkersWaitMs = 120'000, kDownloadMs = 20'000;
    const auto restores = [&](const auto& one) {
      const Life& life = one.second;
      return life.is_broker && life.is_up && life.ordinal < 3 &&
             !loss_->earlier_recoveries.contains(store->get(life.key)->annotation(desired::kLogFrom));
    };
    if (loss_ && std::ranges::count_if(lives_, restores) >= 2) {
      for (const auto& [name, life] : lives_) {
        EXPECT_TRUE(life.is_broker || !life.is_up || clock.wall_ms() - loss_->at_ms >= kWorkersWaitMs)
            << name << " still runs with the offsets of the lost cluster";
      }
      loss_.reset();
      brokers.set_log_lost(false);
      restored_ms_ = clock.wall_ms() + kDownloadMs;
    }
    metadata::RecoveryReport report{.is_backup_enabled = true};
    if (clock.wall_ms() < restored_ms_) {
      report.restore_stage = metadata::RecoveryReport::Stage::downloading;
      report.restored_backup_id = "backup";
    }
    brokers.set_recovery(report);
  }

  void set_up(Life& life, bool is_up) {
    if (std::exchange(life.is_up, is_up) == is_up) return;
    life.since_ms = clock.wall_ms();
    if (life.is_broker) is_up ? brokers.start_broker(life.ordinal) : brokers.stop_broker(life.ordinal);
    if (life.is_broker && is_up) brokers.set_rack(life.ordinal, std::to_string(zone_of(life.ordinal)));
  }

  int32_t zone_of(int32_t ordinal) const { return zones.at(static_cast<size_t>(ordinal)); }

  void scale_down(const Life& life) {
    static_cast<void>(store->remove(life.key, "").has_value());
    if (!life.is_broker) return;
    for (auto& [revision, restarted] : restarted_with) restarted.erase(life.ordinal);
    std::set<int32_t> in_zone;
    for (const metadata::BrokerReport& broker : brokers.state().brokers) {
      if (broker.id.value() <= life.ordinal && zone_of(broker.id.value()) == zone_of(life.ordinal))
        in_zone.insert(broker.id.value());
    }
    EXPECT_NE(in_zone, std::set{life.ordinal}) << "a scale-down took the last broker of a zone";
  }

  // Returns whether it was a broker that served.
  bool end(Life& life) {
    if (loss_) set_up(life, false);
    if (!life.is_up || !life.is_broker) return false;
    EXPECT_TRUE(brokers.holder_of(life.ordinal)) << life.key.name << " was stopped without a permit";
    const bool was_whole = brokers.is_whole();
    set_up(life, false);
    EXPECT_TRUE(!was_whole || brokers.is_whole()) << "a partition is unavailable without " << life.key.name;
    return true;
  }

  static kube::ObjectKey claim_of(const kube::ObjectKey& pod) {
    return {"PersistentVolumeClaim", pod.name_space, "data-" + pod.name};
  }

  void check_volume(const Life& lost) {
    if (!lost.is_broker || loss_ || store->get(claim_of(lost.key))) return;
    EXPECT_FALSE(lost.is_up) << lost.key.name << " lost its volume while it served";
    for (const auto& [name, life] : lives_) {
      EXPECT_TRUE(!life.is_broker || life.is_up || name == lost.key.name || brokers.replicas_on(life.ordinal) == 0)
          << lost.key.name << " lost its volume while " << name << " was down";
    }
  }

  void create(const kube::Object& set, const kube::ObjectKey& key, int32_t ordinal) {
    Json pod = set.json()["spec"]["template"];
    pod.update({{"apiVersion", "v1"}, {"kind", "Pod"}});
    pod["metadata"].update({{"name", key.name}, {"namespace", key.name_space}});
    const bool is_broker = set.name().ends_with("-kafka");
    if (is_broker) {
      pod["metadata"]["annotations"]["millrace.dev/local-ports"] =
          Json{{"plain", 9092}, {"rpc", admin::FakeClusterAdmin::rpc_port(ordinal)}}.dump();
    }
    if (is_broker && !store->get(claim_of(key))) {
      Json claim = set.json()["spec"]["volumeClaimTemplates"][0];
      claim.update({{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}});
      claim["metadata"].update({{"name", claim_of(key).name}, {"namespace", key.name_space}});
      ASSERT_TRUE(store->create(kube::Object(claim)));
    }
    const std::string cpu = cpu_of(kube::Object(pod));
    if (cpu != "900") pod["spec"]["nodeName"] = "node-" + std::to_string(ordinal);
    ASSERT_TRUE(store->create(kube::Object(pod)));
    lives_[key.name] = {key, ordinal, is_broker, cpu, clock.wall_ms()};
  }

  void run(Life& life) {
    if (store->get(life.key)->is_deleting() || zone_of(life.ordinal) == lost_zone) {
      set_up(life, false);
    } else if (life.cpu != "900" && clock.wall_ms() > std::max(life.since_ms, life.backs_off_until_ms)) {
      const bool has_load = life.since_ms < down_ms_ && clock.wall_ms() - down_ms_ == (crashes_late ? 10'000 : 0);
      const bool crashes = life.cpu == "1m" || (life.cpu == "2m" && life.is_broker && life.is_up && has_load);
      if (crashes) {
        life.backs_off_until_ms = clock.wall_ms() + (life.restarts == 0 ? 0 : 10'000 << std::min(life.restarts - 1, 5));
        ++life.restarts;
        life.last_end = {{"reason", "OOMKilled"},
                         {"exitCode", 137},
                         {"startedAt", kube::time_text(life.is_up ? life.since_ms : clock.wall_ms())},
                         {"finishedAt", kube::time_text(clock.wall_ms())}};
      }
      set_up(life, !crashes);
    }
    const std::string since = kube::time_text(life.since_ms);
    const bool is_ready = life.is_up && !(life.is_broker && loss_);
    Json status;
    status["conditions"].push_back(
        {{"type", "Ready"}, {"status", is_ready ? "True" : "False"}, {"lastTransitionTime", since}});
    Json container{
        {"name", life.is_broker ? "kafka" : "connect"}, {"ready", is_ready}, {"restartCount", life.restarts}};
    container["state"]["running"]["startedAt"] = since;
    if (clock.wall_ms() < life.backs_off_until_ms) container["state"] = {{"waiting", {{"reason", "CrashLoopBackOff"}}}};
    if (life.restarts > 0) container["lastState"]["terminated"] = life.last_end;
    if (life.cpu == "900") {
      status["conditions"].push_back({{"type", "PodScheduled"}, {"status", "False"}, {"message", "no room"}});
    } else {
      status["containerStatuses"].push_back(container);
    }
    if (std::exchange(life.published, status) == status) return;
    ASSERT_TRUE(store->update_status(store->get(life.key)->with_status(status)));
  }

  void run_pods() {
    constexpr int32_t kPodsMax = 6;
    for (const kube::Object& cluster : all("KafkaCluster"))
      brokers.set_cluster_id(desired::cluster_id_from(cluster.uid()));
    for (const auto& [name, life] : lives_) check_volume(life);
    for (const kube::Object& set : all("StatefulSet")) {
      if (set.number_at({"status", "observedGeneration"}) != set.generation()) {
        ASSERT_TRUE(store->update_status(set.with_status({{"observedGeneration", set.generation()}})));
      }
      for (int32_t ordinal = 0; ordinal < kPodsMax; ++ordinal) {
        const kube::ObjectKey key{"Pod", set.name_space(), set.name() + "-" + std::to_string(ordinal)};
        const bool is_wanted = ordinal < set.number_at({"spec", "replicas"});
        if (!is_wanted && lives_.contains(key.name)) scale_down(lives_.at(key.name));
        bool has_served = false;
        if (lives_.contains(key.name) && !store->get(key)) has_served = end(lives_.extract(key.name).mapped());
        if (is_wanted && !lives_.contains(key.name)) create(set, key, ordinal);
        if (is_wanted && has_served)
          restarted_with[lives_.at(key.name).cpu + " " + desired::template_hash_of(set)].insert(ordinal);
      }
    }
    for (auto& [name, life] : lives_) {  // The operator has decided this before any fault of this tick.
      if (const auto pod = store->get(life.key); pod && pod->is_deleting()) end(life);
    }
    const auto is_down = [](const auto& one) { return one.second.is_broker && !one.second.is_up; };
    if (std::ranges::any_of(lives_, is_down)) down_ms_ = clock.wall_ms();
    for (auto& [name, life] : lives_) {
      if (store->get(life.key)) run(life);
    }
    restore();
    const bool is_reachable =
        std::ranges::any_of(lives_, [](const auto& one) { return one.second.is_broker && one.second.is_up; });
    kafka.set_reachable(is_reachable && !loss_);
    brokers.set_reachable(is_reachable);
  }

  const std::unique_ptr<admin::Connector> kafka_connector_ = kafka.connector();
  const std::unique_ptr<admin::ClusterAdminConnector> brokers_connector_ = brokers.connector();
  std::map<std::string, Life> lives_;  // by the name of the pod
  std::optional<Loss> loss_;
  Timestamp restored_ms_ = 0;
  Timestamp down_ms_ = 0;  // when a broker was last down
  std::unique_ptr<controller::Engine> engine_;
};

}  // namespace millrace::app
