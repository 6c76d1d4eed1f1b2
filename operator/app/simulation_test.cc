// Users change and delete resources of all kinds at random, while pods, zones, watches and the operator fail.
// docs/internals/operator.md lists the invariants.

#include <cstring>
#include <random>

#include "operator/app/world_test_support.h"
#include "operator/desired/secret.h"

namespace millrace::app {
namespace {

constexpr std::array kDependentKinds{"KafkaTopic",  "KafkaGroup",  "KafkaUser",
                                     "KafkaSchema", "KafkaMirror", "KafkaConnector"};

class OperatorSimulation : public testing::TestWithParam<uint32_t> {
 protected:
  OperatorSimulation() {
    world_.workers.on_offsets_deleted = [this](const std::string& deleted, const std::string& group) {
      for (const auto& [name, sink] : world_.workers.sinks) {
        EXPECT_TRUE(name == deleted || sink.group() != group) << "sink " << deleted << " took the offsets of " << name;
      }
    };
  }

  size_t below(size_t count) { return random_() % count; }
  std::string one_of(const std::vector<std::string>& all) { return all[below(all.size())]; }

  void put(const std::string& kind, const std::string& metadata, const std::string& spec) {
    log(kind + " " + metadata + ": " + spec);
    world_.apply("apiVersion: millrace.dev/v1alpha1\nkind: " + kind + "\nmetadata: {" + metadata + "}\nspec: {" + spec +
                 "}");
  }
  void put_dependent(const std::string& kind, const std::string& name, const std::string& name_space,
                     const std::string& spec) {
    put(kind, "name: " + name + ", namespace: " + name_space, "clusterRef: {name: c, namespace: default}, " + spec);
  }
  void log(const std::string& line) { history_ += kube::time_text(world_.clock.wall_ms()) + " " + line + "\n"; }

  void put_cluster() {
    put("KafkaCluster",
        std::string("name: c, annotations: {millrace.dev/paused: '") + (is_paused_ ? "true" : "false") +
            "', millrace.dev/stopped-brokers: '" + stopped_ + "'}",
        "replicas: " + replicas_ + ", storage: {type: persistent-claim, size: 1Gi}, schemaRegistry: {}, " +
            "objectStorage: {bucket: kafka, region: r, credentials: {type: pod-identity}}, restoreFrom: {optional: "
            "true}, " +
            "rollout: {canarySeconds: 15}, resources: {limits: {cpu: '" + cpu_ + "'}}, topicNamespaces: [" + tenant_ +
            "], userNamespaces: [" + tenant_ + "], listeners: [{name: plain, port: 9092, type: internal}, " +
            "{name: login, port: 9093, type: internal, authentication: [{type: scram-sha-512}]}]");
  }
  void put_connect(const std::string& cpu) {
    put("KafkaConnect", "name: etl",
        "clusterRef: {name: c}, replicas: 2, rollout: {canarySeconds: 15}, resources: {limits: {cpu: '" + cpu + "'}}");
  }

  // Resources whose names end alike describe the same thing.
  void change(const std::string& kind) {
    const std::string target = one_of({"a", "b"});
    const std::string name = one_of({"x", "y"}) + target;
    const std::string name_space = one_of({"default", "default", "shop"});
    const std::string number = one_of({"1", "2", "3"});
    const std::string policy = "deletionPolicy: " + one_of({"Delete", "Delete", "Retain"}) + ", ";
    if (kind == "KafkaTopic") {
      put_dependent(kind, name, name_space,
                    policy + "topicName: " + target + ", replicas: 3, partitions: " + one_of({"3", "3", "4"}) +
                        ", config: {retention.ms: " + number + "}");
    } else if (kind == "KafkaGroup") {
      put_dependent(kind, name, name_space, "groupName: " + target + ", config: {key" + number + ": " + number + "}");
    } else if (kind == "KafkaUser") {
      put_dependent(kind, name, name_space, "username: " + target + ", authentication: [{type: scram-sha-512}]");
    } else if (kind == "KafkaSchema") {
      const std::string references =
          below(2) == 0 ? "" : std::string(", references: [{name: r, subject: ") + (target == "a" ? "b}]" : "a}]");
      put_dependent(kind, name, "default", policy + "subject: " + target + ", schema: v" + number + references);
    } else if (kind == "KafkaMirror") {
      put_dependent(kind, target, "default",
                    "source: {bootstrapServers: 'old:9092'}, topics: {names: [copy" + number +
                        "]}, paused: " + one_of({"false", "false", "true"}));
    } else {
      put(kind, "name: " + target,
          "connectRef: {name: etl}, class: Sink, deletionPolicy: " + one_of({"Delete", "DeleteWithOffsets"}) +
              ", state: " + one_of({"running", "stopped"}) + ", config: {topics: t" + number +
              one_of({"", ", consumer.override.group.id: team", ", consumer.override.group.id: team"}) + "}");
    }
  }

  void remove_any(const std::string& kind) {
    const std::vector<kube::Object> all = world_.all(kind);
    if (all.empty()) return;
    const kube::Object& chosen = all[below(all.size())];
    log("delete " + chosen.key().to_string());
    if (kind == "Pod") return world_.lose_pod(chosen);
    if (kind == "KafkaTopic") may_be_deleted_.insert(chosen.text_at({"spec", "topicName"}));
    ASSERT_TRUE(world_.store->remove(chosen.key(), ""));
  }

  void request_new_volume() {
    const std::vector<kube::Object> claims = world_.all("PersistentVolumeClaim");
    if (claims.empty()) return;
    Json claim = claims.at(below(claims.size())).json();
    log("replace " + claim["metadata"]["name"].dump());
    claim["metadata"]["annotations"]["millrace.dev/replace"] = "true";
    ASSERT_TRUE(world_.store->update(kube::Object(claim)));
  }

  void disturb() {
    const size_t roll = below(105);
    if (roll == 104) {
      log("all volumes are lost");
      return world_.lose_all_volumes();
    }
    if (roll >= 102) return request_new_volume();
    if (roll >= 100) {
      stopped_ = stopped_.empty() ? one_of({"0", "2", "4", "0,1"}) : "";
      return put_cluster();
    }
    if (roll < 45) return change(kDependentKinds[below(kDependentKinds.size())]);
    if (roll < 63) return remove_any(kDependentKinds[below(kDependentKinds.size())]);
    if (roll < 69) return remove_any(one_of({"Pod", "Pod", "Secret", "ConfigMap", "Service"}));
    if (roll < 72) return put_connect(one_of({"1", "2", "1m", "900"}));
    if (roll < 86) {
      if (roll < 77) cpu_ = one_of({"1", "2", "1m", "2m", "2m", "900"});
      if (roll >= 77 && roll < 80) replicas_ = one_of({"3", "4", "5"});
      if (roll >= 80 && roll < 83) tenant_ = tenant_ == "shop" ? "other" : "shop";
      if (roll >= 83) is_paused_ = !is_paused_;
      return put_cluster();
    }
    log("fault " + std::to_string(roll));
    if (roll < 88) world_.lost_zone = world_.lost_zone < 0 ? static_cast<int32_t>(below(World::kZones)) : -1;
    if (roll >= 88 && roll < 90) world_.api->lose_watches();
    if (roll >= 90 && roll < 93) late_ticks_ = 1 + static_cast<int>(below(4));
    if (roll >= 93) {
      const auto write = static_cast<int64_t>(below(6));
      world_.api->fault_at_write(write, static_cast<kube::FaultyClient::Fault>(below(5)));
    }
  }

  void check_status_is_recent() {
    constexpr int kLagTicksMax = 8;
    const int64_t ready = std::ranges::count_if(world_.all("Pod"), [](const kube::Object& pod) {
      return pod.name().starts_with("c-kafka") && !pod.is_deleting() && pod.condition("Ready") != nullptr &&
             pod.condition("Ready")->value("status", "") == "True";
    });
    const bool is_recent = world_.all("KafkaCluster").at(0).number_at({"status", "readyReplicas"}) == ready;
    lag_ticks_ = is_recent || late_ticks_ >= -1 ? 0 : lag_ticks_ + 1;
    EXPECT_LE(lag_ticks_, kLagTicksMax) << "the cluster's status lags";
  }

  void tick() {
    std::set<std::string> described;
    for (const kube::Object& one : world_.all("KafkaTopic")) {
      if (!one.is_deleting() && one.name_space() == "default") described.insert(one.text_at({"spec", "topicName"}));
    }
    std::map<std::string, Uuid> before;
    for (const char* const name : {"a", "b"}) {
      if (const auto topic = world_.kafka.topic(name)) before[name] = topic->id;
    }
    world_.tick(late_ticks_-- > 0);
    for (const auto& [name, id] : before) {
      if (world_.kafka.topic(name) && world_.kafka.topic(name)->id == id) continue;
      EXPECT_TRUE(may_be_deleted_.contains(name) && !described.contains(name)) << "topic " << name << " was deleted";
    }
    for (const auto& [revision, brokers] : world_.restarted_with) {
      const bool is_bad = revision.starts_with("1m ") || revision.starts_with("2m ") || revision.starts_with("900 ");
      EXPECT_TRUE(!is_bad || brokers.size() < 3) << "three brokers were restarted with the bad revision " << revision;
    }
    std::string pods;
    for (const kube::Object& pod : world_.all("Pod")) {
      const bool is_ready = pod.condition("Ready") != nullptr && pod.condition("Ready")->value("status", "") == "True";
      pods += " " + pod.name() + "=" + World::cpu_of(pod) + (is_ready ? "" : "(down)");
    }
    const kube::Object cluster = world_.all("KafkaCluster").at(0);
    pods += "; " + cluster.condition_text("Ready", "reason") + " " + cluster.condition_text("RolloutFailed", "message");
    if (pods != std::exchange(last_pods_, pods)) log("pods" + pods);
    check_status_is_recent();
    if (cpu_ != std::exchange(last_cpu_, cpu_)) world_.restarted_with.clear();  // The user may try it again.
  }

  static bool is(const kube::Object& one, const char* type) {
    return one.condition(type) != nullptr && one.condition(type)->value("status", "") == "True" &&
           one.condition(type)->value("observedGeneration", int64_t{0}) == one.generation();
  }

  // A bad spec can keep lost brokers or workers from starting again.
  bool is_down(const char* kind) {
    const kube::Object one = world_.all(kind).at(0);
    return is(one, "Stalled") && !is(one, "Available") &&
           (one.condition("Available") != nullptr || one.number_at({"status", "readyReplicas"}) == 0);
  }

  // Why the resource is neither as specified nor stalled; "" if it is one of them.
  std::string why_unsettled(const kube::Object& one) {
    const bool may_wait = is_down("KafkaCluster") || (one.kind() == "KafkaConnector" && is_down("KafkaConnect"));
    if (one.is_deleting() && !(is(one, "Stalled") && may_wait)) return "its deletion does not end";
    const Json spec = one.json()["spec"];
    const std::string kind = one.kind();
    const std::string reason = one.condition("Ready") == nullptr ? "" : one.condition("Ready")->value("reason", "");
    // A schema may wait for ever if it references a subject that has no KafkaSchema.
    if (is(one, "Stalled") || reason == "WaitingForReference") return "";
    if (!is(one, "Ready")) return "it is not ready";
    bool matches = true;
    if (kind == "KafkaCluster" || kind == "KafkaConnect") {
      const std::string prefix = one.name() + "-";
      matches = spec["replicas"] == std::ranges::count_if(world_.all("Pod"), [&](const kube::Object& pod) {
                  return pod.name().starts_with(prefix) &&
                         World::cpu_of(pod) == one.text_at({"spec", "resources", "limits", "cpu"});
                });
    } else if (kind == "KafkaTopic") {
      const auto topic = world_.kafka.topic(spec["topicName"]);
      matches = topic && topic->partition_count() == spec["partitions"] &&
                world_.kafka.config(topic->name)["retention.ms"] == spec["config"]["retention.ms"].dump();
    } else if (kind == "KafkaGroup") {
      world_.kafka.set_reachable(true);  // until the next tick
      const auto stored = kafka_->describe_config({admin::ConfigResource::Type::group, spec["groupName"]});
      matches = stored && stored->contains(spec["config"].begin().key());
    } else if (kind == "KafkaUser") {
      const auto secret = world_.store->get({"Secret", one.name_space(), one.name() + "-kafka"});
      const auto user = world_.kafka.user(spec["username"]);
      matches = secret && user && desired::data_of(*secret).get("password") == user->password;
    } else if (kind == "KafkaSchema") {
      matches = std::ranges::any_of(world_.registry.subjects[spec["subject"]],
                                    [&](const Json& version) { return version["schema"] == spec["schema"]; });
    } else if (kind == "KafkaMirror") {
      const auto mirror = world_.mirrors.mirrors.find(one.name());
      matches = (mirror != world_.mirrors.mirrors.end() && mirror->second.state == "Copying") != spec["paused"];
    } else {
      const auto sink = world_.workers.sinks.find(one.name());
      matches = sink != world_.workers.sinks.end() && sink->second.config["topics"] == spec["config"]["topics"] &&
                to_lower(sink->second.state) == one.text_at({"spec", "state"});
    }
    return matches ? "" : "it is ready, but not as specified";
  }

  std::string first_problem() {
    const kube::Object cluster = world_.all("KafkaCluster").at(0);
    std::vector<std::string> kinds{"KafkaCluster", "KafkaConnect"};
    kinds.insert(kinds.end(), kDependentKinds.begin(), kDependentKinds.end());
    for (const std::string& kind : kinds) {
      for (const kube::Object& one : world_.all(kind)) {
        if (const std::string why = why_unsettled(one); !why.empty())
          return one.key().to_string() + ": " + why + ": " + one.json().value("status", Json()).dump();
      }
    }
    for (const kube::Object& claim : world_.all("PersistentVolumeClaim")) {
      const auto pod = world_.store->get({"Pod", "default", claim.name().substr(std::strlen("data-"))});
      if (pod && pod->is_deleting()) return "pod " + pod->name() + " stays stopped";
      if (pod && is(cluster, "Ready") && !claim.annotation("millrace.dev/replace").empty())
        return "claim " + claim.name() + " is not replaced: " + cluster.json()["status"].dump();
    }
    if (is_down("KafkaCluster")) return "";
    for (const auto& [name, mirror] : world_.mirrors.mirrors) {
      if (mirror.state == "Copying" && !world_.store->get({"KafkaMirror", "default", name}))
        return "mirror " + name + " goes on copying";
    }
    for (const char* const name : {"a", "b"}) {
      const auto user = world_.kafka.user(name);
      if (user && !world_.store->get({"KafkaUser", user->owner.substr(0, user->owner.find('/')),
                                      user->owner.substr(user->owner.find('/') + 1)}))
        return "user " + user->name + " has outlived its KafkaUser";
      if (user && user->owner.starts_with("shop/") && tenant_ != "shop")
        return "user " + user->name + " is not admitted";
      if (world_.workers.sinks.contains(name) && !world_.store->get({"KafkaConnector", "default", name}))
        return std::string("sink ") + name + " goes on running";
    }
    return "";
  }

  // Everything that the operator writes, except for the cluster's status, which has the time of the last health check,
  // and for the status and the Events about a pod that keeps crashing.
  std::string fingerprint() {
    std::string all = std::to_string(world_.kafka.changes().size() + world_.brokers.changes().size()) +
                      " changes of Kafka, " + std::to_string(world_.registry.writes) + " of the registry, " +
                      std::to_string(world_.mirrors.writes + world_.workers.writes) + " others";
    for (const kube::Kind& kind : kube::all_kinds()) {
      if (kind.name == "KafkaCluster") continue;
      for (const kube::Object& one : world_.all(kind.name)) {
        if (one.text_at({"reason"}).ends_with("Crashed") || is(one, "Stalled")) continue;
        all += "\n" + one.key().to_string() + " " + (kind.name == "Pod" ? one.uid() : one.resource_version()) +
               one.text_at({"note"});
      }
    }
    return all;
  }

  void settle() {
    constexpr int kQuietTicks = 9;  // Users are reconciled every two minutes.
    const TimePoint deadline = world_.clock.now() + std::chrono::minutes(25);
    std::string last, problem;
    for (int quiet = 0, idle = 0; quiet < kQuietTicks && !HasFailure();) {
      tick();
      const std::string now = fingerprint();
      const auto differs = std::ranges::mismatch(now, last).in1 - now.begin();
      const size_t line = now.rfind('\n', static_cast<size_t>(differs)) + 1;
      // Brokers that keep crashing come and go, and the status of the other resources follows them.
      problem = now == last || is_down("KafkaCluster")
                    ? first_problem()
                    : "the operator goes on writing: " + now.substr(line, now.find('\n', line) - line);
      ASSERT_TRUE(world_.clock.now() < deadline) << problem;
      idle = now == last ? idle + 1 : 0;
      if (idle > 2) world_.clock.advance(4 * World::kTick);  // Nothing happens, so time may pass faster.
      quiet = problem.empty() ? quiet + 1 : 0;
      last = now;
    }
  }

  // Kubernetes empties a namespace in any order.
  void delete_namespaces() {
    // A rollout may still be under way among brokers that keep crashing.
    const auto count_changes = [this] {
      return std::ranges::count_if(world_.kafka.changes(), [](const auto& one) { return !one.starts_with("elect"); });
    };
    const int64_t changes = count_changes();
    const int64_t writes = world_.registry.writes + world_.workers.writes;
    for (const char* const name : {"default", "shop"}) {
      const Json metadata{{"name", name}, {"finalizers", {"kubernetes"}}};
      ASSERT_TRUE(world_.store->remove(
          world_.store->create(kube::Object(Json{{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", metadata}}))
              ->key(),
          ""));
    }
    std::vector<std::string> kinds(kDependentKinds.begin(), kDependentKinds.end());
    kinds.insert(kinds.end(), {"KafkaConnect", "KafkaCluster"});
    for (size_t i = 0, first = below(kinds.size()); i < kinds.size(); ++i) {
      for (const kube::Object& one : world_.all(kinds[(first + i) % kinds.size()]))
        ASSERT_TRUE(world_.store->remove(one.key(), ""));
      world_.tick();
    }
    world_.tick();
    for (const std::string& kind : kinds)
      EXPECT_EQ(world_.all(kind).size(), 0u) << kind << "s hold up the deletion of their namespace";
    EXPECT_EQ(count_changes(), changes) << "the last restore point needs everything";
    EXPECT_EQ(world_.registry.writes + world_.workers.writes, writes);
  }

  void TearDown() override {
    if (HasFailure()) std::cout << history_;
  }

  std::mt19937 random_{GetParam()};
  World world_;
  const std::unique_ptr<admin::Client> kafka_ = world_.kafka.connector()->connect("a:1").value();
  std::string replicas_ = "3", cpu_ = "1", last_cpu_, last_pods_, stopped_, tenant_ = "shop";
  bool is_paused_ = false;
  int late_ticks_ = 0, lag_ticks_ = 0;
  std::set<std::string> may_be_deleted_;  // topics
  std::string history_;
};

TEST_P(OperatorSimulation, keeps_its_invariants_and_comes_to_rest) {
  constexpr int kStartTicks = 10;
  // Short runs end in more different states, from which the operator must come to rest.
  const int faulty_ticks = std::array{10, 10, 20, 20, 40, 120}.at(below(6));
  const size_t density = below(2) == 0 ? 3 : 7;
  world_.crashes_late = below(2) == 0;
  if (below(4) == 0) world_.zones = {0, 1, 0, 2, 1, 2};
  put_cluster();
  put_connect("1");
  for (int i = 0; i < kStartTicks; ++i) tick();
  ASSERT_EQ(first_problem(), "") << world_.all("KafkaCluster").at(0).json()["status"].dump();
  world_.brokers.put_topic("records", 6, 3, /*min_insync=*/2);
  for (int i = 0; i < faulty_ticks && !HasFailure(); ++i) {
    for (size_t count = below(density); count > 0; --count) disturb();
    tick();
  }
  if (HasFailure()) return;

  log("the faults end");
  world_.lost_zone = -1;
  is_paused_ = false;
  stopped_.clear();
  put_cluster();
  settle();
  if (!HasFailure()) delete_namespaces();
}

TEST(OperatorWorld, the_topics_of_workers_get_more_replicas_in_a_larger_cluster) {
  World world;
  const std::string head = "apiVersion: millrace.dev/v1alpha1\nmetadata: {name: c}\nkind: ";
  world.apply(head + "KafkaCluster\nspec: {replicas: 3, storage: {type: persistent-claim, size: 1Gi}}");
  world.apply(head + "KafkaConnect\nspec: {clusterRef: {name: c}, config: {status.storage.replication.factor: 1}}");
  for (const char* const name : {"default.c.connect-offsets", "default.c.connect-status"})
    world.kafka.put_topic({.name = name, .partitions = 2, .replicas = 1});
  for (int i = 0; i < 20; ++i) world.tick();
  EXPECT_EQ(world.kafka.topic("default.c.connect-offsets")->replica_count(), 3);
  EXPECT_EQ(world.kafka.topic("default.c.connect-status")->replica_count(), 1);
}

TEST(OperatorWorld, only_an_admitted_resource_keeps_the_replicas_of_a_topic_of_workers) {
  World world;
  const std::string head = "apiVersion: millrace.dev/v1alpha1\nkind: ";
  world.apply(head + "KafkaCluster\nmetadata: {name: c}\n" +
              "spec: {replicas: 3, storage: {type: persistent-claim, size: 1Gi}}");
  world.apply(head + "KafkaConnect\nmetadata: {name: c}\nspec: {clusterRef: {name: c}}");
  const std::string spec = "\nspec: {clusterRef: {name: c, namespace: default}, partitions: 2, replicas: 1}";
  world.apply(head + "KafkaTopic\nmetadata: {name: default.c.connect-offsets, namespace: outside}" + spec);
  world.apply(head + "KafkaTopic\nmetadata: {name: default.c.connect-status}" + spec);
  for (const char* const name : {"default.c.connect-offsets", "default.c.connect-status"})
    world.kafka.put_topic({.name = name, .partitions = 2, .replicas = 1});
  for (int i = 0; i < 20; ++i) world.tick();
  EXPECT_EQ(world.kafka.topic("default.c.connect-offsets")->replica_count(), 3);
  EXPECT_EQ(world.kafka.topic("default.c.connect-status")->replica_count(), 1);
}

// The option --gtest_random_seed=N, with N above 0, tries 100 other seeds.
uint32_t first_seed() { return 100 * static_cast<uint32_t>(GTEST_FLAG_GET(random_seed)); }
INSTANTIATE_TEST_SUITE_P(Seeds, OperatorSimulation,
                         testing::Range(first_seed(), first_seed() + (first_seed() == 0 ? 4 : 100)));

}  // namespace
}  // namespace millrace::app
