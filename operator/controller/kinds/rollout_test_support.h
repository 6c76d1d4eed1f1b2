#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>

#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"

namespace millrace::controller {

// A cluster whose pods need nodes, and fail as their template says. With a memory limit of 24Mi, a broker is killed
// at once, and with 30Mi, after 30 s. With 40Mi, it is killed only by failover load, 20 s after another broker has
// stopped. No node has 900Gi, and the image `missing` cannot be pulled. Each node runs one pod, and a pod with a higher
// ordinal gets a free node first.
class RolloutTest : public ReconcilerTest {
 protected:
  static constexpr int kTickSeconds = 10;
  struct Life {
    std::string memory;
    std::string image;
    bool has_node = false;
    bool is_up = false;
    Timestamp since_ms = 0;
    int restarts = 0;
    Json last_end{};
    Json config_volume{};
    Timestamp loaded_ms = -1;  // when another broker first stopped while this process ran
  };

  RolloutTest() : ReconcilerTest(3) {}

  void ask_for(const std::string& memory, const std::string& more = "", int replicas = 3) {
    apply(cluster("{replicas: " + std::to_string(replicas) + ", brokerTls: false, resources: {limits: {memory: " +
                  memory + "}}, rollout: {" + rollout_ + "}" + (more.empty() ? "" : ", ") + more + "}"));
  }
  void begin() {
    ask_for("1Gi");
    run_for(20);
    brokers_.put_topic("t", 3, 3, /*min_insync=*/2);
    ASSERT_EQ(ready(), "ready");
    restarted_.clear();
  }

  // Each reconciliation uses a new operator.
  void tick() {
    run_nodes();
    for (int round = 0; round < 4; ++round) {
      restart_operator({.image = operator_image_, .version = "1"});
      const Result<Outcome> outcome = reconciler_->reconcile(key_);
      run_nodes();
      if (!outcome || !outcome->did_steps) break;
    }
    brokers_.move_on();
    clock_.advance(std::chrono::seconds(kTickSeconds));
  }
  void run_for(int seconds) {
    for (int passed = 0; passed < seconds; passed += kTickSeconds) tick();
  }

  void crash(int32_t id, const char* reason, int code) {
    Life& life = lives_.at(id);
    set_up(id, false);
    ++life.restarts;
    life.last_end = {{"reason", reason}, {"exitCode", code}, {"finishedAt", kube::time_text(clock_.wall_ms())}};
    publish(id);
  }
  void delete_pod(int32_t id) {
    set_up(id, false);
    ASSERT_TRUE(store_->remove(pod_key(id), ""));
  }

  kube::Object object() { return *store_->get(key_); }
  std::string ready() { return state("KafkaCluster", "orders"); }
  // The message of the condition; "" if it is absent.
  std::string told(std::string_view type) {
    const kube::Object now = object();
    return now.condition(type) == nullptr ? "" : now.condition(type)->value("message", "");
  }
  int events(const std::string& reason) {
    int count = 0;
    for (const kube::Object& event : all("Event")) count += event.text_at({"reason"}) == reason ? 1 : 0;
    return count;
  }
  int running_with(const std::string& memory_or_image) const {
    int count = 0;
    for (const auto& [id, life] : lives_) {
      count += life.memory == memory_or_image || life.image == memory_or_image ? 1 : 0;
    }
    return count;
  }
  // The file that a new process in the pod reads. In a projected volume, a later source replaces an earlier one's file.
  std::string config_file_of(int32_t id) {
    const Json files = all("ConfigMap").at(0).json()["data"];
    std::string key(desired::kConfigFile);
    for (const Json& source : lives_.at(id).config_volume.value("/projected/sources"_json_pointer, Json::array())) {
      for (const Json& item : source["configMap"].value("items", Json::array())) {
        if (item["path"] == "broker.yaml" && files.contains(item["key"].get<std::string>())) key = item["key"];
      }
    }
    return files[key];
  }

  const kube::ObjectKey key_{"KafkaCluster", "default", "orders"};
  std::string rollout_;  // the fields of spec.rollout
  std::string operator_image_ = "m:1";
  size_t nodes_ = 9;
  std::map<int32_t, Life> lives_;
  std::map<int32_t, int> restarted_;                 // how often each pod was created
  std::map<int32_t, std::set<std::string>> limits_;  // all memory limits that each broker has had

 private:
  static kube::ObjectKey pod_key(int32_t id) { return {"Pod", "default", desired::pod_name("orders", id)}; }

  void set_up(int32_t id, bool is_up) {
    Life& life = lives_.at(id);
    if (life.is_up == is_up) return;
    life.is_up = is_up;
    life.since_ms = clock_.wall_ms();
    life.loaded_ms = -1;
    for (auto& [other, its] : lives_) {
      if (!is_up && its.is_up && its.loaded_ms < 0) its.loaded_ms = clock_.wall_ms();
    }
    is_up ? brokers_.start_broker(id) : brokers_.stop_broker(id);
  }

  // The operator stops a broker that serves only with a permit, and only if no partition is left without enough
  // replicas.
  void end(int32_t id) {
    if (lives_.at(id).is_up) {
      EXPECT_TRUE(brokers_.holder_of(id).has_value()) << "broker " << id << " went without a permit";
      const bool has_replicas = brokers_.replicas_on(id) > 0;
      set_up(id, false);
      EXPECT_TRUE(!has_replicas || brokers_.is_whole()) << "without broker " << id;
    }
    lives_.erase(id);
  }

  void create(const kube::Object& set, int32_t id) {
    const Json& made = set.json()["spec"]["template"];
    Json metadata = made["metadata"];
    metadata.update({{"name", pod_key(id).name}, {"namespace", "default"}});
    metadata["annotations"]["millrace.dev/local-ports"] =
        Json{{"plain", 9092}, {"rpc", admin::FakeClusterAdmin::rpc_port(id)}}.dump();
    ASSERT_TRUE(store_->create(kube::Object(Json{{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}})));
    const kube::Object container(made["spec"]["containers"][0]);
    lives_[id] = {.memory = container.text_at({"resources", "limits", "memory"}),
                  .image = container.text_at({"image"}),
                  .since_ms = clock_.wall_ms(),
                  .config_volume = made["spec"]["volumes"][0]};
    limits_[id].insert(lives_[id].memory);
    ++restarted_[id];
  }

  void run(int32_t id) {
    Life& life = lives_.at(id);
    const auto used = std::count_if(lives_.begin(), lives_.end(), [](const auto& one) { return one.second.has_node; });
    if (!life.has_node && life.memory != "900Gi" && static_cast<size_t>(used) < nodes_) {
      life.has_node = true;
      Json pod = store_->get(pod_key(id))->json();
      pod["spec"]["nodeName"] = "node-" + std::to_string(id);
      ASSERT_TRUE(store_->update(kube::Object(pod)));
    }
    // A process needs until the next tick to start.
    const Timestamp age_ms = clock_.wall_ms() - life.since_ms;
    if (life.has_node && life.image != "missing" && age_ms > 0) {
      const bool is_overloaded =
          life.memory == "40Mi" && life.loaded_ms >= 0 && clock_.wall_ms() - life.loaded_ms >= 20'000;
      if (life.memory == "24Mi" || is_overloaded || (life.is_up && life.memory == "30Mi" && age_ms >= 30'000)) {
        life.since_ms = clock_.wall_ms();
        crash(id, "OOMKilled", 137);
      } else {
        set_up(id, true);
      }
    }
    publish(id);
  }

  void publish(int32_t id) {
    const Life& life = lives_.at(id);
    const std::string since = kube::time_text(life.since_ms);
    Json status;
    status["conditions"].push_back(
        {{"type", "Ready"}, {"status", life.is_up ? "True" : "False"}, {"lastTransitionTime", since}});
    if (life.has_node) {
      Json container{{"name", "kafka"}, {"ready", life.is_up}, {"restartCount", life.restarts}};
      if (life.image == "missing") {
        container["state"]["waiting"]["reason"] = "ImagePullBackOff";
      } else {
        container["state"]["running"]["startedAt"] = since;
      }
      if (life.restarts > 0) container["lastState"]["terminated"] = life.last_end;
      status["containerStatuses"].push_back(container);
    } else {
      status["conditions"].push_back({{"type", "PodScheduled"}, {"status", "False"}, {"message", "no room"}});
    }
    const kube::Object pod = *store_->get(pod_key(id));
    if (pod.json().value("status", Json()) == status) return;
    ASSERT_TRUE(store_->update_status(pod.with_status(status)));
  }

  void run_nodes() {
    constexpr int32_t kPodsMax = 6;
    for (const kube::Object& set : all("StatefulSet")) {
      const int64_t replicas = set.number_at({"spec", "replicas"});
      if (brokers_.voters().empty()) begin_quorum(replicas);
      for (int32_t id = 0; id < kPodsMax; ++id) {
        if (id >= replicas) static_cast<void>(store_->remove(pod_key(id), "").has_value());
        if (lives_.contains(id) && !store_->get(pod_key(id))) end(id);
        if (id < replicas && !lives_.contains(id)) create(set, id);
      }
      for (int32_t id = kPodsMax - 1; id >= 0; --id) {
        if (lives_.contains(id)) run(id);
      }
    }
  }
};

}  // namespace millrace::controller
