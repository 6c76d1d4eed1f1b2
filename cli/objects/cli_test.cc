// get, describe, why and `local status`.

#include "cli/objects/cli_test_support.h"
#include "cli/output/brokers.h"
#include "cli/output/views.h"

namespace millrace::cli {
namespace {

TEST_F(CliTest, lists_are_aligned_tables) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status(
      "KafkaTopic", "invoices",
      R"({"observedGeneration":1,"partitions":2,"replicas":1,"conditions":[{"type":"Ready","status":"True","reason":"TopicReady"}]})");
  out();
  EXPECT_EQ(get(world_, {.kind = "topics"}, *store_, true), kDone);
  EXPECT_EQ(out(),
            "NAME      TOPIC     CLUSTER  READY  REASON      PARTITIONS  REPLICAS\n"
            "invoices  invoices  local    yes    TopicReady  2           1\n");
  EXPECT_EQ(get(world_, {.kind = "clusters"}, *store_, true), kDone);
  EXPECT_EQ(out(),
            "NAME   READY  REASON         BROKERS  BOOTSTRAP\n"
            "local  no     NotReconciled  0/1      -\n");
  EXPECT_EQ(get(world_, {.kind = "gadgets"}, *store_, true), kUsage);
  EXPECT_EQ(err(),
            "millrace: unknown kind gadgets; use clusters, topics, users, groups, mirrors, schemas, connects, "
            "connectors or brokers\n");
}

TEST_F(CliTest, a_status_of_an_older_specification_does_not_count_as_ready) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status("KafkaTopic", "invoices",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"True","reason":"TopicReady"}]})");
  EXPECT_TRUE((*view_topics(*store_, "default", true))[0].is_ready);
  EXPECT_FALSE((*view_topics(*store_, "default", false))[0].is_ready) << "stopped";
  file("/m/b.yaml", kTopic + "  config: {retention.ms: 5}\n");
  ASSERT_EQ(apply_path("/m/b.yaml"), kDone);
  EXPECT_FALSE((*view_topics(*store_, "default", true))[0].is_ready);
}

TEST_F(CliTest, status_json_has_the_shape_that_scripts_rely_on) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const Json pod =
      Json::parse(R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"local-kafka-0","namespace":"default",
    "labels":{"millrace.dev/cluster":"local","millrace.dev/component":"broker","apps.kubernetes.io/pod-index":"0"},
    "annotations":{"millrace.dev/local-ports":"{\"plain\":40001,\"rpc\":40003,\"tcp-prometheus\":40002}","millrace.dev/local-pid":"77"}}})");
  ASSERT_TRUE(store_->create(kube::Object(pod)).has_value());
  set_status("Pod", "local-kafka-0", R"({"conditions":[{"type":"Ready","status":"True"}]})");
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"listeners":[{"name":"plain","bootstrapServers":"127.0.0.1:40001"}],
                 "conditions":[{"type":"Ready","status":"True","reason":"AllBrokersReady"}]})");
  EXPECT_EQ(
      status_json(*view_clusters(*store_, "default", true)).dump(),
      R"({"clusters":[{"bootstrap":"127.0.0.1:40001","brokers":[{"http":"127.0.0.1:40002","id":0,"kafka":"127.0.0.1:40001",)"
      R"("pid":77,"ready":true,"rpc":"127.0.0.1:40003"}],"name":"local","namespace":"default","ready":true,)"
      R"("schemaRegistry":null,"topics":[{"name":"invoices","partitions":null,"ready":false,"replicas":null}]}]})");
}

TEST_F(CliTest, clusters_of_all_namespaces_are_seen_each_with_its_own_topics) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const auto elsewhere = [](std::string text) { return text.replace(text.find("{name: "), 1, "{namespace: b, "); };
  file("/m/c.yaml", elsewhere(kCluster) + "---\n" + elsewhere(kTopic) + "  topicName: other\n");
  ASSERT_EQ(apply_path("/m/c.yaml"), kDone);
  const std::vector<ClusterView> clusters = *view_clusters(*store_, "", true);
  ASSERT_EQ(clusters.size(), 2u);
  EXPECT_EQ(clusters[0].title(), "local in namespace b");
  EXPECT_EQ(clusters[1].title(), "local");
  ASSERT_EQ(clusters[0].topics.size(), 1u);
  EXPECT_EQ(clusters[0].topics[0].topic, "other");
}

TEST_F(CliTest, groups_are_listed_with_their_ids) {
  file("/m/c.yaml",
       "apiVersion: millrace.dev/v1alpha1\nkind: KafkaGroup\nmetadata: {name: workers}\n"
       "spec: {clusterRef: {name: local}, groupName: Workers}\n");
  ASSERT_EQ(apply_path("/m"), kDone);
  ASSERT_EQ(get(world_, {.kind = "groups"}, *store_, true), kDone);
  EXPECT_EQ(row(out(), "workers"), (std::vector<std::string>{"workers", "Workers", "local", "no", "NotReconciled"}));
}

TEST_F(CliTest, a_halted_mirror_is_listed_and_explained) {
  file("/m/mirror.yaml",
       "apiVersion: millrace.dev/v1alpha1\nkind: KafkaMirror\nmetadata: {name: old}\n"
       "spec: {clusterRef: {name: local}, source: {bootstrapServers: 'kafka:9092'}, topics: {pattern: a}}\n");
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status("KafkaMirror", "old", R"({"observedGeneration":1,"state":"Halted","lagSeconds":30,"conditions":[
      {"type":"Ready","status":"False","reason":"Halted","message":"a has diverged","observedGeneration":1}]})");
  ASSERT_EQ(get(world_, {.kind = "mirrors"}, *store_, true), kDone);
  EXPECT_EQ(row(out(), "old"),
            (std::vector<std::string>{"old", "local", "no", "Halted", "Halted", "<=30s", "-", "kafka:9092"}));
  ASSERT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  EXPECT_EQ(row(out(), "KafkaMirror"),
            (std::vector<std::string>{"KafkaMirror", "old", "Halted", "-", "a", "has", "diverged"}));
}

TEST_F(CliTest, brokers_are_listed_with_what_the_controller_says_of_them) {
  have_brokers();
  const auto admin = *connector_->connect({.brokers = {{"127.0.0.1", admin::FakeClusterAdmin::rpc_port(0)}}});
  ASSERT_TRUE(admin->may_stop({.node = BrokerId(1), .holder = "me", .ttl = std::chrono::seconds(60)})->is_granted());
  ASSERT_TRUE(admin->decommission(BrokerId(2), 0).has_value());
  kill(0);
  EXPECT_EQ(get(world_, {.kind = "brokers"}, *store_, true), kDone);
  const std::string text = out();
  using Cells = std::vector<std::string>;
  const Cells header = row(text, "CLUSTER ");
  EXPECT_EQ(header, (Cells{"CLUSTER", "ID", "STATE", "VOTES", "LEADERS", "PARTITIONS", "IN-SYNC", "PERMIT",
                           "DECOMMISSION", "KAFKA", "PID", "RESTARTS"}))
      << "no racks";
  EXPECT_EQ(row(text, "local 0 "),
            (Cells{"local", "0", "down", "yes", "0", "3", "0", "-", "-", "127.0.0.1:9092", "-", "0"}));
  EXPECT_EQ(row(text, "local 1 "),
            (Cells{"local", "1", "serving", "yes", "3", "3", "3", "me", "-", "127.0.0.1:9093", "71", "0"}));
  EXPECT_NE(text.find("3 left, 0 moving, 3 stuck (t-0)"), std::string::npos) << text;
  EXPECT_EQ(get(world_, {.kind = "brokers", .output = Output::json}, *store_, true), kDone);
  const Json list = Json::parse(out());
  EXPECT_EQ(list[1]["permit"]["holder"], "me");
  EXPECT_EQ(list[1]["inSync"], 3);
  EXPECT_EQ(list[2]["decommission"]["firstStuck"], "t-0");
  EXPECT_EQ(list[0]["state"], "down");
}

TEST_F(CliTest, brokers_that_nobody_can_be_asked_about_are_unknown_or_down) {
  have_brokers();
  brokers_.set_reachable(false);
  kill(1);
  EXPECT_EQ(get(world_, {.kind = "brokers", .output = Output::json}, *store_, true), kDone);
  const Json list = Json::parse(out());
  EXPECT_EQ(list[0]["state"], "unknown");
  EXPECT_EQ(list[1]["state"], "down");
  EXPECT_FALSE(list[0].contains("leaders"));
}

TEST_F(CliTest, brokers_on_kubernetes_are_listed_with_what_their_pods_and_the_operator_say) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const Json labels{
      {"millrace.dev/cluster", "local"}, {"millrace.dev/component", "broker"}, {"apps.kubernetes.io/pod-index", "0"}};
  const Json metadata{{"name", "local-kafka-0"}, {"namespace", "default"}, {"labels", labels}};
  ASSERT_TRUE(
      store_->create(kube::Object(Json{{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}})).has_value());
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"brokers":[{"id":0,"pod":"local-kafka-0","ready":true,"leaders":4,
                 "partitions":9,"rack":"a"}]})");
  out();
  EXPECT_EQ(get(world_, {.kind = "brokers"}, *store_, true), kDone);
  EXPECT_EQ(out(),
            "CLUSTER  ID  STATE    LEADERS  PARTITIONS  RACK  RESTARTS\n"
            "local    0   unready  4        9           a     0\n");
  set_status("Pod", "local-kafka-0", R"({"conditions":[{"type":"Ready","status":"True"}]})");
  EXPECT_EQ(get(world_, {.kind = "brokers", .output = Output::json}, *store_, true), kDone);
  EXPECT_EQ(Json::parse(out())[0]["state"], "ready");
}

TEST_F(CliTest, the_load_of_brokers_comes_from_the_status_only_if_they_cannot_be_asked) {
  have_brokers();
  brokers_.set_cpu_permille(250);
  set_status("KafkaCluster", "local", R"({"observedGeneration":1,"load":{"brokers":[{"id":0,"cpuPercent":61,
      "receivedBytesPerSecond":1572864,"sentBytesPerSecond":512,"logBytes":2147483648}]}})");
  const auto first_broker = [this](bool is_running) {
    EXPECT_EQ(get(world_, {.kind = "brokers", .output = Output::json}, *store_, is_running), kDone);
    return Json(Json::parse(out())[0]);
  };
  EXPECT_EQ(first_broker(true)["cpuPercent"], 25);
  EXPECT_FALSE(first_broker(false).contains("cpuPercent")) << "a stopped cluster has no load";
  brokers_.set_reachable(false);
  EXPECT_EQ(first_broker(true)["cpuPercent"], 61);
  EXPECT_EQ(first_broker(true)["logBytes"], int64_t{1} << 31);
  EXPECT_EQ(get(world_, {.kind = "brokers"}, *store_, true), kDone);
  const std::string text = out();
  EXPECT_NE(text.find("RESTARTS  CPU  IN        OUT     LOGS\n"), std::string::npos) << text;
  EXPECT_NE(text.find("0         61%  1.5MiB/s  512B/s  2.0GiB\n"), std::string::npos) << text;
}

TEST_F(CliTest, the_load_of_a_broker_has_the_rates_of_its_last_minute) {
  BrokerRow broker;
  broker.said.emplace().load = {.cpu_permille = 125,
                                .minute = metadata::UsageRates{.received_bytes = 1, .sent_bytes = 2},
                                .recent = metadata::UsageRates{.received_bytes = 8, .sent_bytes = 9},
                                .log_bytes = 3};
  const Json said = to_json(broker);
  EXPECT_EQ(said["cpuPercent"], 12.5);
  EXPECT_EQ(said["receivedBytesPerSecond"], 1);
  EXPECT_EQ(said["sentBytesPerSecond"], 2);
  EXPECT_EQ(said["logBytes"], 3);
}

TEST_F(CliTest, why_and_the_status_tell_of_balancing_and_autoscaling) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status("KafkaCluster", "local", R"({"observedGeneration":1,
      "balancing":{"mode":"Auto","state":"Balanced","message":"the brokers are balanced"},
      "autoscaling":{"replicas":5,"reason":"too\u001bbusy","since":"2026-01-01T00:00:00Z"}})");
  out();
  EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  const std::string text = out();
  EXPECT_TRUE(
      text.ends_with("Balancing (Auto): the brokers are balanced\n"
                     "Autoscaling recommends 5 brokers since 2026-01-01T00:00:00Z: too\\x1bbusy\n"))
      << text;
  EXPECT_EQ(why(world_, {.name = "local", .output = Output::json}, *store_, true), kDone);
  EXPECT_EQ(Json::parse(out())["autoscaling"]["replicas"], 5);
  EXPECT_EQ(status_json(*view_clusters(*store_, "", true))["clusters"][0]["balancing"]["state"], "Balanced");
  EXPECT_FALSE(status_json(*view_clusters(*store_, "", false))["clusters"][0].contains("balancing"));
}

TEST_F(CliTest, plan_names_the_cluster_or_the_brokers_that_it_cannot_ask) {
  EXPECT_EQ(show_plan(world_, {.name = "nope"}, *store_, nullptr), kFailed);
  EXPECT_EQ(err(), "millrace: namespace default has no KafkaCluster nope\n");
  have_brokers();
  EXPECT_EQ(show_plan(world_, {}, *store_, nullptr), kFailed);
  EXPECT_TRUE(err().starts_with("millrace: local-kafka-0: the broker has no address yet\nmillrace: local-kafka-1: "));
}

TEST_F(CliTest, a_killed_broker_is_down_in_the_status_before_the_operator_says_so) {
  have_brokers();
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"True","reason":"AllBrokersReady"}]})");
  kill(0);
  const Json cluster = status_json(*view_clusters(*store_, "default", true))["clusters"][0];
  EXPECT_EQ(cluster["ready"], true) << "two are ready and one is wanted";
  kill(1);
  kill(2);
  EXPECT_EQ(status_json(*view_clusters(*store_, "default", true))["clusters"][0]["ready"], false);
}

TEST_F(CliTest, why_names_the_voters_that_are_missing_when_the_quorum_is_lost_and_since_when) {
  have_brokers();
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"False","reason":"NoController",
                 "message":"the brokers have no controller","lastTransitionTime":"2026-01-01T00:00:00Z"}]})");
  kill(1);
  kill(2);
  brokers_.set_no_controller("no leader is known");
  EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  const std::string text = out();
  EXPECT_NE(text.find("metadata quorum      QuorumLost     2023-11-14T22:13:20Z  the metadata quorum needs 2 of its 3 "
                      "voters, but only 1 answers; missing: broker 1: 127.0.0.1:20001: connection refused; broker 2: "),
            std::string::npos)
      << text;
  brokers_.start_broker(1);
  EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  EXPECT_NE(out().find("NoController   2023-11-14T22:13:20Z  no leader is known"), std::string::npos);
  brokers_.set_no_controller("");
  EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  EXPECT_EQ(out().find("metadata quorum"), std::string::npos);
}

TEST_F(CliTest, why_says_that_no_operator_has_renewed_the_status) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const auto why_if_checked_at = [&](const std::string& time) {
    set_status("KafkaCluster", "local", R"({"observedGeneration":1,"checkedAt":")" + time + R"(",
                   "conditions":[{"type":"Ready","status":"True","reason":"AllBrokersReady"}]})");
    out();
    EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
    return out();
  };
  EXPECT_EQ(why_if_checked_at("2023-11-14T22:13:00Z").find("StatusOutdated"), std::string::npos);
  EXPECT_NE(why_if_checked_at("2023-11-14T22:00:00Z").find("StatusOutdated"), std::string::npos);
}

TEST_F(CliTest, why_names_rule_object_and_since_when) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"False","reason":"BrokersNotReady",
                 "message":"0 of 1 brokers are ready","lastTransitionTime":"2026-01-01T00:00:00Z"}],
                 "rollout":{"blockedBy":[{"rule":"BrokerReady","object":"pod local-kafka-0","message":"it is starting",
                 "since":"2026-01-01T00:00:01Z"}]}})");
  out();
  EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  EXPECT_EQ(out(),
            "OBJECT               RULE             SINCE                 WHY\n"
            "KafkaCluster local   BrokersNotReady  2026-01-01T00:00:00Z  0 of 1 brokers are ready\n"
            "pod local-kafka-0    BrokerReady      2026-01-01T00:00:01Z  it is starting\n"
            "KafkaTopic invoices  NotReconciled    -                     the operator has not processed the latest "
            "specification yet\n");
  EXPECT_EQ(why(world_, {.name = "local", .output = Output::json}, *store_, true), kDone);
  const Json said = Json::parse(out());
  EXPECT_EQ(said["running"], true);
  EXPECT_EQ(said["warnings"], Json::array());
  ASSERT_EQ(said["blocked"].size(), 3u);
  EXPECT_EQ(said["blocked"][1], (Json{{"object", "pod local-kafka-0"},
                                      {"rule", "BrokerReady"},
                                      {"since", "2026-01-01T00:00:01Z"},
                                      {"message", "it is starting"}}));
  EXPECT_EQ(said["blocked"][2]["since"], nullptr);
}

TEST_F(CliTest, why_and_describe_tell_of_warnings_which_block_nothing) {
  ASSERT_EQ(apply_path("/m"), kDone);
  const std::string warning = "without effect on the local backend: spec.image";
  set_status("KafkaCluster", "local",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"True","reason":"AllBrokersReady"},
                 {"type":"Warning","status":"True","reason":"IgnoredLocally","message":")" +
                 warning + "\"}]}");
  set_status("KafkaTopic", "invoices",
             R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"True","reason":"TopicReady"}]})");
  out();
  EXPECT_EQ(why(world_, {.name = "local"}, *store_, true), kDone);
  EXPECT_EQ(out(),
            "Nothing is blocked: KafkaCluster local and its topics match their specifications.\n"
            "Warning: KafkaCluster local, IgnoredLocally: without effect on the local backend: spec.image\n");
  EXPECT_EQ(describe(world_, {.kind = "cluster", .name = "local"}, *store_, true), kDone);
  const std::string text = out();
  EXPECT_GT(text.find(warning), text.find("Conditions:")) << text;
}

TEST_F(CliTest, describe_shows_conditions_after_the_specification) {
  ASSERT_EQ(apply_path("/m"), kDone);
  set_status(
      "KafkaTopic", "invoices",
      R"({"observedGeneration":1,"conditions":[{"type":"Ready","status":"False","reason":"ClusterNotFound","message":"no cluster"}]})");
  out();
  EXPECT_EQ(describe(world_, {.kind = "topic", .name = "invoices"}, *store_, true), kDone);
  const std::string text = out();
  EXPECT_GT(text.find("no cluster"), text.find("Conditions:")) << text;
  EXPECT_NE(text.find("partitions: 2"), std::string::npos);
  EXPECT_EQ(text.find("last run"), std::string::npos);
  EXPECT_EQ(describe(world_, {.kind = "topic", .name = "invoices", .output = Output::json}, *store_, true), kDone);
  EXPECT_EQ(Json::parse(out())["spec"]["partitions"], 2);
  EXPECT_EQ(describe(world_, {.kind = "topic", .name = "invoices"}, *store_, /*is_running=*/false), kDone);
  EXPECT_NE(out().find("Stopped:    status and conditions are from the last run"), std::string::npos);
}

TEST_F(CliTest, what_does_not_exist_is_said_with_how_to_find_what_does) {
  EXPECT_EQ(describe(world_, {.kind = "topic", .name = "nope"}, *store_, true), kFailed);
  EXPECT_EQ(err(),
            "millrace: KafkaTopic default/nope does not exist; `millrace get kafkatopics` lists those that do\n");
  const app::ServerChoice server{.kubeconfig = "k", .context = "c"};
  EXPECT_EQ(describe(world_, {.server = server, .kind = "topic", .name = "nope"}, *store_, true), kFailed);
  EXPECT_NE(err().find("`millrace get kafkatopics --kubeconfig k --context c`"), std::string::npos);
  EXPECT_EQ(why(world_, {.name = "nope"}, *store_, true), kFailed);
  EXPECT_EQ(err(),
            "millrace: KafkaCluster default/nope does not exist; `millrace get kafkaclusters` lists those that do\n");
}

TEST_F(CliTest, describe_hides_passwords_and_get_prints_the_resource_as_it_is) {
  file("/m/c.yaml", R"(apiVersion: millrace.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: sink
  annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec":{"config":{"db.password":"Hush-1"}}}'}
spec:
  connectRef: {name: etl}
  class: Sink
  config:
    db.password: Hush-1
    pin.secret: 8675309
    api.key: Hush${dir:/mnt/secrets/s:a}Hush
    url: jdbc:x://app:Hush-2@db/shop?ssl=true
    sasl.jaas.config: Login required username="app" password="Hush-3";
    other.password: ${dir:/mnt/secrets/s:password}
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: other}
spec:
  config: {ssl.key.password: Hush-4}
  template: {pod: {spec: {containers: [{name: kafka, args: [--token=Hush-5], env: [{name: DB_PASSWORD, value: Hush-6}]}]}}}
)");
  ASSERT_EQ(apply_path("/m"), kDone) << err();
  out();
  for (const Output output : {Output::table, Output::yaml, Output::json}) {
    EXPECT_EQ(describe(world_, {.kind = "connector", .name = "sink", .output = output}, *store_, true), kDone);
    EXPECT_EQ(describe(world_, {.kind = "cluster", .name = "other", .output = output}, *store_, true), kDone);
    const std::string text = out();
    for (const char* hidden : {"Hush", "8675309"}) EXPECT_EQ(text.find(hidden), std::string::npos) << text;
    for (const char* kept : {"app:[hidden]@db/shop", "${dir:/mnt/secrets/s:password}", "DB_PASSWORD"}) {
      EXPECT_NE(text.find(kept), std::string::npos) << text;
    }
  }
  EXPECT_EQ(get(world_, {.kind = "connectors", .output = Output::json}, *store_, true), kDone);
  EXPECT_EQ(Json::parse(out())["items"][0]["spec"]["config"]["db.password"], "Hush-1");
}

}  // namespace
}  // namespace millrace::cli
