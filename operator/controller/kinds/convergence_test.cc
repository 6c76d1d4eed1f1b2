// Disturbs every single write of the operator, also by a crash. The final state must be the same as without a fault.

#include <cstdio>

#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/sample.h"

#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/controller/kinds/volumes_test_support.h"
#include "operator/desired/keys.h"

namespace millrace::controller {
namespace {

using Fault = kube::FaultyClient::Fault;

constexpr std::pair<Fault, const char*> kFaults[] = {{Fault::fails, "fails"},
                                                     {Fault::answer_is_lost, "answer is lost"},
                                                     {Fault::conflicts, "conflicts"},
                                                     {Fault::dies_before, "crash before"},
                                                     {Fault::dies_after, "crash after"}};

class World : public ReconcilerTest {
 public:
  using ReconcilerTest::apply;
  using ReconcilerTest::cluster;
  using ReconcilerTest::topic;

  void TestBody() override {}

  World() : ReconcilerTest(/*kafka_brokers=*/3) {
    kafka_.on_change([this](bool is_done) { return api_->on_outside_write(is_done); });
    brokers_.on_change([this](bool is_done) { return api_->on_outside_write(is_done); });
  }
  ~World() override {
    kafka_.on_change({});
    brokers_.on_change({});
  }
  void make() { apply(cluster() + topic("a") + topic("b", "partitions: 1, config: {retention.ms: 5}")); }
  void remove(const std::string& kind, const std::string& name) {
    ASSERT_TRUE(store_->remove({kind, "default", name}, "").has_value());
  }
  void fault_at(int64_t n, Fault fault) { api_->fault_at_write(n, fault); }
  int64_t writes() const { return api_->writes(); }

  // Runs passes until one round changes nothing and waits for nothing. Replaces an operator that died.
  void run() {
    for (int round = 0; round < kRoundsMax; ++round) {
      if (run_round()) return;
    }
    ADD_FAILURE() << "it does not come to rest";
  }
  // Runs passes until the cluster waits because of this rule.
  void run_until_blocked_by(const std::string& rule) {
    const kube::ObjectKey key{"KafkaCluster", "default", "orders"};
    for (int round = 0; round < kRoundsMax; ++round) {
      run_round();
      const Json status = store_->get(key)->json()["status"];
      const Json blocked = status.value("/rollout/blockedBy"_json_pointer, Json::array());
      if (!blocked.empty() && blocked[0]["rule"] == rule) return;
    }
    ADD_FAILURE() << "it does not wait because of " << rule;
  }

  // Puts the volume of each broker on the disk of a node.
  void make_volumes(int32_t brokers) {
    for (int32_t id = 0; id < brokers; ++id) {
      const std::string number = std::to_string(id);
      make(node_object("worker-" + number));
      make(volume_object("volume-" + number, "kubernetes.io/hostname", "worker-" + number));
      make(claim_object(id, "volume-" + number));
    }
  }
  // A node is gone. Kubernetes has deleted its pod, and the new one waits for the volume.
  void lose_node(int32_t id) {
    const std::string number = std::to_string(id);
    ASSERT_TRUE(store_->remove({"Node", "", "worker-" + number}, "").has_value());
    brokers_.stop_broker(id);
    const kube::ObjectKey key{"Pod", "default", "orders-kafka-" + number};
    Json pod = store_->get(key)->json();
    ASSERT_TRUE(store_->remove(key, "").has_value());
    for (const char* name : {"uid", "resourceVersion", "creationTimestamp"}) pod["metadata"].erase(name);
    pod.erase("status");
    make(kube::Object(pod));
  }
  std::string volume_of(int32_t id) {
    const auto claim = store_->get(claim_object(id, "").key());
    return claim ? claim->text_at({"spec", "volumeName"}) : "no claim";
  }
  void wait(std::chrono::seconds time) { clock_.advance(time); }

  // All objects, without values that differ between runs. Without events, because a crash after a step may lose the
  // event of that step.
  Json state() {
    Json result = Json::object();
    for (const kube::Kind& kind : kube::all_kinds()) {
      if (kind.name == "Event") continue;
      for (const kube::Object& object : all(kind.name)) {
        Json value = object.json();
        for (const char* name : {"uid", "resourceVersion"}) value["metadata"].erase(name);
        if (value["metadata"].contains("ownerReferences")) {
          for (Json& owner : value["metadata"]["ownerReferences"]) owner.erase("uid");
        }
        if (value.contains("status")) value["status"].erase("topicId");
        if (kind.name == "Secret") {
          for (Json& file : value["data"]) file = "random";
        }
        if (kind.name == "Pod") value["metadata"]["annotations"].erase(std::string(desired::kKeysHash));
        result[object.key().to_string()] = std::move(value);
      }
    }
    for (const char* name : {"a", "b"}) {
      const auto found = kafka_.topic(name);
      result[std::string("topic ") + name] = found ? Json(found->partition_count()) : Json();
      result[std::string("config of ") + name] = kafka_.config(name);
    }
    return result;
  }
  // All changes that Kafka and its brokers received. They are sorted, because faults change their order. Permits count
  // once, because a refused eviction gives the permit back.
  std::vector<std::string> changes() const {
    std::vector<std::string> result = kafka_.changes();
    const std::vector<std::string> of_brokers = brokers_.changes();
    result.insert(result.end(), of_brokers.begin(), of_brokers.end());
    std::sort(result.begin(), result.end());
    const auto repeats = std::unique(result.begin(), result.end(), [](const std::string& one, const std::string& next) {
      return one == next && (one.starts_with("permit ") || one.starts_with("release "));
    });
    result.erase(repeats, result.end());
    return result;
  }
  bool has_topic(const std::string& name) const { return kafka_.topic(name).has_value(); }
  // One pass over all objects. An operator that dies is not replaced.
  void pass() {
    for (const char* kind : {"KafkaCluster", "KafkaTopic"}) {
      for (const kube::Object& object : all(kind)) (void)reconciler_->reconcile(object.key());
    }
    run_pods();
  }
  int pods_made() const { return pods_made_; }
  std::set<int32_t> voters() const { return brokers_.voters(); }
  int32_t replicas_on(int32_t id) const { return brokers_.replicas_on(id); }
  size_t registered() const { return brokers_.state().brokers.size(); }
  int permits() const {
    const metadata::ClusterReport state = brokers_.state();
    return static_cast<int>(std::count_if(state.brokers.begin(), state.brokers.end(),
                                          [](const metadata::BrokerReport& one) { return one.permit.has_value(); }));
  }
  size_t count(const std::string& kind) { return all(kind).size(); }
  bool has_event(const std::string& reason) {
    const std::vector<kube::Object> events = all("Event");
    return std::any_of(events.begin(), events.end(),
                       [&](const auto& one) { return one.text_at({"reason"}) == reason; });
  }
  bool is_dead() const { return api_->is_dead(); }
  void replace_operator() {
    api_ = std::make_unique<kube::FaultyClient>(*store_);
    restart_operator();
  }

 private:
  static constexpr int kRoundsMax = 40;

  void make(const kube::Object& object) { ASSERT_TRUE(store_->create(object).has_value()) << object.name(); }
  // Returns whether it changed nothing and waits for nothing.
  bool run_round() {
    bool is_at_rest = true;
    const int64_t writes_before = writes();
    for (const char* kind : {"KafkaCluster", "KafkaTopic"}) {
      for (const kube::Object& object : all(kind)) {
        const auto outcome = reconciler_->reconcile(object.key());
        is_at_rest = is_at_rest && outcome && !outcome->did_steps && outcome->check_again == plan::kResync;
        if (!api_->is_dead()) continue;
        replace_operator();
      }
    }
    const int pods = pods_made_;
    run_pods();
    return is_at_rest && pods == pods_made_ && writes() == writes_before;
  }
};

// Sanitizers slow these tests down many times, so those builds try only some of the writes.
#if defined(MILLRACE_SANITIZED)
constexpr int64_t kWriteStep = 7;
#else
constexpr int64_t kWriteStep = 1;
#endif

// Preparing a world takes about as long as testing it, so each test gets a copy in a child process. The sanitizers find
// leaks and races only in the main process, so those builds prepare a new world each time.
struct PreparedWorld {
  std::function<void(World&)> prepare;
  std::optional<World> world;

  void with_copy(const std::function<void(World&)>& test) {
    if (!world) prepare(world.emplace());
#if defined(MILLRACE_SANITIZED)
    test(*world);
    world.reset();
#else
    std::fflush(stdout);
    const pid_t child = fork();
    ASSERT_NE(child, -1);
    if (child == 0) {
      EXPECT_NO_THROW(test(*world));
      std::fflush(stdout);
      _exit(testing::Test::HasFailure() ? 1 : 0);
    }
    int status = -1;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    ASSERT_EQ(status, 0) << "the test has failed in the child process";
#endif
  }
};

// Calls `act` on a prepared world once for each kind of fault at each write during `act`. The final state must stay the
// same.
void expect_the_same_end(const std::function<void(World&)>& prepare, const std::function<void(World&)>& act,
                         int64_t writes_min) {
  World undisturbed;
  prepare(undisturbed);
  const int64_t before = undisturbed.writes();
  act(undisturbed);
  const Json wanted = undisturbed.state();
  const int64_t writes = undisturbed.writes() - before;
  EXPECT_GE(writes, writes_min) << "the test has lost its object";
  PreparedWorld prepared{prepare};
  int64_t kind = 0;
  for (const auto& [fault, words] : kFaults) {
    // In a sample, the kinds of faults take turns, so that each write still gets one.
    for (int64_t n = kind++ % sample_step(); n < writes; n += kWriteStep * sample_step()) {
      SCOPED_TRACE(testing::Message() << words << " at write " << n << " of " << writes);
      prepared.with_copy([&, chosen = fault](World& world) {
        world.fault_at(n, chosen);
        act(world);
        const Json found = world.state();
        EXPECT_EQ(found, wanted) << Json::diff(wanted, found).dump(1);
        EXPECT_EQ(world.changes(), undisturbed.changes()) << "Kafka was asked otherwise";
      });
      if (testing::Test::HasFailure()) return;
    }
  }
  testing::Test::RecordProperty("writes", static_cast<int>(writes));
}

TEST(Convergence, a_cluster_and_two_topics_are_made_whatever_write_is_the_last) {
  expect_the_same_end([](World&) {},
                      [](World& world) {
                        world.make();
                        world.run();
                      },
                      15);
}

TEST(Convergence, they_change_whatever_write_is_the_last) {
  expect_the_same_end(
      [](World& world) {
        world.make();
        world.run();
      },
      [](World& world) {
        world.apply(World::cluster("{config: {auto.create.topics.enable: false}}") +
                    World::topic("a", "partitions: 4, config: {retention.ms: 6}") + World::topic("b", "partitions: 1"));
        world.run();
      },
      8);
}

TEST(Convergence, a_topic_gets_more_and_fewer_replicas_whatever_write_is_the_last) {
  const auto replicate = [](World& world, const std::string& replicas) {
    world.apply(World::cluster("{replicas: 3}") + World::topic("a", "partitions: 2, replicas: " + replicas));
    world.run();
  };
  expect_the_same_end([&](World& world) { replicate(world, "1"); },
                      [&](World& world) {
                        replicate(world, "3");
                        replicate(world, "2");
                      },
                      4);
}

TEST(Convergence, three_brokers_restart_one_after_the_other_under_permits_whatever_write_is_the_last) {
  expect_the_same_end(
      [](World& world) {
        world.apply(World::cluster("{replicas: 3}") + World::topic("a", "partitions: 3, replicas: 3"));
        world.run();
      },
      [](World& world) {
        world.apply(World::cluster("{replicas: 3, config: {auto.create.topics.enable: false}}"));
        world.run();
        EXPECT_EQ(world.pods_made(), 6);
        EXPECT_EQ(world.permits(), 0) << "all were given back";
      },
      12);
}

TEST(Convergence, a_cluster_grows_and_shrinks_again_whatever_write_is_the_last) {
  const auto scale = [](World& world, const std::string& replicas) {
    world.apply(World::cluster("{replicas: " + replicas + "}"));
    world.run();
  };
  const auto begin = [](World& world) {
    world.apply(World::cluster("{replicas: 3}") + World::topic("a", "partitions: 8, replicas: 3"));
    world.run();
  };
  expect_the_same_end(
      begin,
      [&](World& world) {
        scale(world, "5");
        EXPECT_EQ(world.voters(), (std::set<int32_t>{0, 1, 2, 3, 4}));
        EXPECT_GE(world.replicas_on(4), 4) << "replicas were spread";
      },
      10);
  expect_the_same_end(
      [&](World& world) {
        begin(world);
        scale(world, "5");
      },
      [&](World& world) {
        scale(world, "3");
        EXPECT_EQ(world.voters(), (std::set<int32_t>{0, 1, 2}));
        EXPECT_EQ(world.registered(), 3u);
      },
      14);
}

TEST(Convergence, a_broker_gets_a_new_volume_when_its_node_is_gone_whatever_write_is_the_last) {
  const std::string storage = "{type: persistent-claim, size: 1Gi, replaceLostAfterSeconds: 600}";
  expect_the_same_end(
      [&](World& world) {
        world.apply(World::cluster("{storage: " + storage + ", replicas: 3}") +
                    World::topic("a", "partitions: 3, replicas: 3"));
        world.run();
        world.make_volumes(3);
        world.run();
      },
      [](World& world) {
        world.lose_node(1);
        world.run_until_blocked_by("NodeLost");
        world.wait(std::chrono::seconds(600));
        EXPECT_EQ(world.volume_of(1), "volume-1");
        world.run();
        EXPECT_EQ(world.volume_of(1), "no claim") << "this test has no controller that creates it again";
        EXPECT_EQ(world.volume_of(0) + world.volume_of(2), "volume-0volume-2");
        EXPECT_EQ(world.pods_made(), 4);
        EXPECT_TRUE(world.has_event("VolumeReplaced"));
      },
      4);
}

TEST(Convergence, topics_and_then_their_cluster_are_deleted_whatever_write_is_the_last) {
  expect_the_same_end(
      [](World& world) {
        world.make();
        world.run();
      },
      [](World& world) {
        for (const char* name : {"a", "b"}) world.remove("KafkaTopic", name);
        world.run();
        world.remove("KafkaCluster", "orders");
        world.run();
      },
      4);
}

TEST(Convergence, a_cluster_and_topics_deleted_at_once_go_whatever_write_is_the_last) {
  expect_the_same_end(
      [](World& world) {
        world.make();
        world.run();
      },
      [](World& world) {
        world.remove("KafkaCluster", "orders");
        for (const char* name : {"a", "b"}) world.remove("KafkaTopic", name);
        world.run();
      },
      2);
}

TEST(Convergence, topics_deleted_in_the_middle_of_their_creation_leave_nothing_behind) {
  bool has_crashed = true;
  for (int64_t n = 0; has_crashed; ++n) {
    for (const Fault fault : {Fault::dies_before, Fault::dies_after}) {
      World world;
      world.make();
      world.fault_at(n, fault);
      for (int round = 0; round < 8; ++round) world.pass();
      has_crashed = world.is_dead();
      world.replace_operator();
      for (const char* name : {"a", "b"}) world.remove("KafkaTopic", name);
      world.run();
      EXPECT_FALSE(world.has_topic("a")) << n;
      EXPECT_FALSE(world.has_topic("b")) << n;
      EXPECT_EQ(world.count("KafkaTopic"), 0u) << n;
    }
  }
}

}  // namespace
}  // namespace millrace::controller
