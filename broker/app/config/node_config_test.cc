#include "broker/app/config/node_config.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/properties/process_config.h"

namespace millrace::app {
namespace {

class NodeConfigTest : public testing::Test {
 protected:
  Result<NodeConfig> with(std::vector<std::string> sets, const std::string& file = "") {
    ConfigSources sources{.sets = std::move(sets)};
    if (!file.empty()) {
      sources.files = {"server.yaml"};
      EXPECT_TRUE(io::write_file_atomically(fs_, "server.yaml", file));
    }
    return read_node_config(fs_, sources);
  }
  std::string refusal(std::vector<std::string> sets, const std::string& file = "") {
    const auto config = with(std::move(sets), file);
    return config ? "accepted" : config.error().context;
  }

  io::sim::SimFileSystem fs_{1};
};

TEST_F(NodeConfigTest, without_arguments_it_is_one_node_on_the_loopback_address) {
  const auto config = with({});
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->listeners[0].at.to_string(), "127.0.0.1:9092");
  EXPECT_EQ(config->data_dir, "./millrace-data");
  EXPECT_EQ(config->http.to_string(), "127.0.0.1:9404");
}

TEST_F(NodeConfigTest, of_several_files_the_last_one_counts_and_values_may_name_variables) {
  ASSERT_EQ(::setenv("MILLRACE_TEST_HOST", "10.0.0.7", 1), 0);
  ASSERT_TRUE(io::write_file_atomically(fs_, "all.yaml", "node.id: 1\nbroker.rack: a\n"));
  ASSERT_TRUE(io::write_file_atomically(
      fs_, "one.yaml", "node.id: 2\nadvertised.listeners: PLAINTEXT://${env:MILLRACE_TEST_HOST}:31000\n"));
  const auto config = read_node_config(fs_, {.files = {"all.yaml", "one.yaml"}});
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->id, BrokerId{2});
  EXPECT_EQ(config->rack, "a");
  EXPECT_EQ(config->advertised[0].host, "10.0.0.7");
  EXPECT_EQ(refusal({}, "broker.rack: ${env:MILLRACE_TEST_NONE}"),
            "server.yaml:1: broker.rack: environment variable MILLRACE_TEST_NONE is not set");
  EXPECT_EQ(refusal({}, "broker.rack: a${env:X"), "server.yaml:1: broker.rack: ${env: has no closing brace");
}

TEST_F(NodeConfigTest, without_voters_a_broker_is_a_quorum_of_its_own) {
  const auto config = with({"node.id=3"});
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->rpc.to_string(), "127.0.0.1:9091");
  ASSERT_EQ(config->voters.size(), 1u);
  EXPECT_TRUE(config->voters.contains(BrokerId{3}));
}

TEST_F(NodeConfigTest, a_voter_is_reached_where_the_list_of_voters_says) {
  const auto config = with(
      {"node.id=2", "millrace.rpc.listener=0.0.0.0:7", "controller.quorum.voters=1@a:91,2@b.example:92,3@[::1]:93"});
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->voters.at(BrokerId{1}).to_string(), "a:91");
  EXPECT_EQ(config->voters.at(BrokerId{3}).host, "::1");
  EXPECT_EQ(config->rpc_advertised.to_string(), "b.example:92");
  const auto told = with({"node.id=2", "millrace.rpc.advertised.listener=c:9", "controller.quorum.voters=2@b:92"});
  EXPECT_EQ(told->rpc_advertised.to_string(), "c:9");
}

TEST_F(NodeConfigTest, a_voter_that_listens_at_another_port_of_the_listed_host_has_moved_there) {
  const auto moved = with({"node.id=2", "millrace.rpc.listener=10.0.0.2:92", "controller.quorum.voters=2@10.0.0.2:91"});
  ASSERT_TRUE(moved) << moved.error().to_string();
  EXPECT_EQ(moved->rpc_advertised.to_string(), "10.0.0.2:92");
  ASSERT_EQ(moved->warnings.size(), 1u);
  EXPECT_NE(moved->warnings[0].find("10.0.0.2:91"), std::string::npos);
  const auto forwarded =
      with({"node.id=2", "millrace.rpc.listener=10.0.0.2:92", "controller.quorum.voters=2@b.example:91"});
  EXPECT_EQ(forwarded->rpc_advertised.to_string(), "b.example:91") << "ports may be forwarded";
  EXPECT_TRUE(forwarded->warnings.empty());
}

TEST_F(NodeConfigTest, voters_that_cannot_be_reached_or_told_apart_are_refused) {
  for (const char* wrong : {"1", "1@", "@h:1", "x@h:1", "1@h", "1@h:0", "1@:9", "-1@h:9", "1@h:99999"}) {
    EXPECT_NE(refusal({std::string("controller.quorum.voters=") + wrong}).find("controller.quorum.voters: '"),
              std::string::npos)
        << wrong;
  }
  EXPECT_EQ(refusal({"controller.quorum.voters=1@a:1,1@b:1"}), "controller.quorum.voters: duplicate broker id 1");
  EXPECT_NE(refusal({"node.id=9", "millrace.rpc.listener=0.0.0.0:9", "controller.quorum.voters=1@a:1"})
                .find("set millrace.rpc.advertised.listener"),
            std::string::npos);
}

TEST_F(NodeConfigTest, an_even_number_of_voters_is_warned_of) {
  const auto config = with({"node.id=1", "controller.quorum.voters=1@a:1,2@b:1"});
  ASSERT_TRUE(config);
  ASSERT_EQ(config->warnings.size(), 1u);
  EXPECT_NE(config->warnings[0].find("names 2 brokers"), std::string::npos);
}

TEST_F(NodeConfigTest, a_set_beats_the_file) {
  const auto config = with({"node.id=7"}, "node.id: 3\nbroker.rack: a\n");
  ASSERT_TRUE(config);
  EXPECT_EQ(config->id, BrokerId(7));
  EXPECT_EQ(config->rack, "a");
}

TEST_F(NodeConfigTest, variables_of_kafka_s_image_stand_between_files_and_sets) {
  ASSERT_TRUE(io::write_file_atomically(fs_, "server.yaml", "node.id: 1\nbroker.rack: a\nnum.partitions: 2\n"));
  ConfigSources sources{.files = {"server.yaml"},
                        .kafka_environment = Variables{{"KAFKA_BROKER_RACK", "b"}, {"KAFKA_NODE_ID", "2"}},
                        .sets = {"node.id=3"}};
  const auto config = read_node_config(fs_, sources);
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->id, BrokerId(3));
  EXPECT_EQ(config->rack, "b");
  EXPECT_EQ(config->data_dir, "/var/lib/kafka/data");
  EXPECT_EQ(config->advertised[0].host, "localhost");
  EXPECT_EQ(config->warnings, std::vector<std::string>());
}

TEST_F(NodeConfigTest, all_problems_of_names_values_and_roles_are_told_at_once) {
  const auto config = read_node_config(fs_, {.kafka_environment = Variables{
                                                 {"KAFKA_LISTENER", "x"},
                                                 {"KAFKA_NUM_PARTITIONS", "many"},
                                                 {"KAFKA_PROCESS_ROLES", "controller"},
                                             }});
  ASSERT_FALSE(config);
  EXPECT_EQ(config.error().context,
            "unknown variable KAFKA_LISTENER; did you mean KAFKA_LISTENERS?\n"
            "KAFKA_PROCESS_ROLES: a node cannot be a controller only, because brokers are controllers, too: remove "
            "this node, and name the brokers in controller.quorum.voters\n"
            "KAFKA_NUM_PARTITIONS: value 'many' of num.partitions is not a whole number");
}

TEST_F(NodeConfigTest, an_unknown_key_names_the_nearest_and_where_it_stands) {
  EXPECT_EQ(refusal({}, "node.id: 1\nlog.retention.hour: 2\n"),
            "server.yaml:2: unknown property log.retention.hour; did you mean log.retention.hours?");
}

TEST_F(NodeConfigTest, an_optional_file_beside_a_file_may_have_properties_that_this_release_does_not_know) {
  ASSERT_TRUE(io::write_file_atomically(fs_, "server.yaml.optional",
                                        "millrace.metadata.log.create: false\nmillrace.of.a.later.release: 1\n"));
  const auto config = with({}, "node.id: 1\n");
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_FALSE(config_bool(config->values, properties::kMetadataLogCreate));
  EXPECT_EQ(config->warnings, (std::vector<std::string>{"server.yaml.optional:2: this release does not know "
                                                        "millrace.of.a.later.release and ignores it"}));
  ASSERT_TRUE(io::write_file_atomically(fs_, "server.yaml.optional", "millrace.metadata.log.create: perhaps\n"));
  EXPECT_NE(refusal({}, "node.id: 1\n").find("server.yaml.optional:1: "), std::string::npos) << "it is known";
}

TEST_F(NodeConfigTest, a_property_that_only_kafka_has_is_taken_with_a_warning) {
  const auto config = with({"num.io.threads=8"});
  ASSERT_TRUE(config);
  ASSERT_EQ(config->warnings.size(), 1u);
  EXPECT_NE(config->warnings[0].find("num.io.threads"), std::string::npos);
}

TEST_F(NodeConfigTest, older_names_of_properties_work_and_the_newer_ones_beat_them) {
  const auto old = with({}, "broker.id: 4\nlog.dir: /a\n");
  ASSERT_TRUE(old) << old.error().to_string();
  EXPECT_EQ(old->id, BrokerId(4));
  EXPECT_EQ(old->data_dir, "/a");
  EXPECT_EQ(old->warnings, std::vector<std::string>());
  const auto both = with({"broker.id=5"}, "log.dirs: /b\nlog.dir: /a\nnode.id: 4\n");
  ASSERT_TRUE(both) << both.error().to_string();
  EXPECT_EQ(both->id, BrokerId(5));
  EXPECT_EQ(both->data_dir, "/b");
}

TEST_F(NodeConfigTest, what_asks_for_protection_or_a_place_of_data_that_is_not_there_is_refused) {
  EXPECT_NE(refusal({"authorizer.class.name=Mine"}).find("StandardAuthorizer"), std::string::npos);
  for (const char* wrong : {"principal.builder.class=Mine", "process.roles=controller", "metadata.log.dir=/m",
                            "controller.quorum.bootstrap.servers=a:9093", "client.quota.callback.class=Mine"}) {
    EXPECT_NE(refusal({wrong}).find("; remove the property to start the broker"), std::string::npos) << wrong;
  }
  for (const char* harmless : {"authorizer.class.name=", "process.roles=broker,controller",
                               "security.inter.broker.protocol=PLAINTEXT", "remote.log.storage.system.enable=false"}) {
    EXPECT_EQ(refusal({harmless}), "accepted") << harmless;
  }
}

TEST_F(NodeConfigTest, tiered_storage_as_apache_kafka_configures_it_is_refused) {
  const std::string why = refusal({"remote.log.storage.system.enable=true", "remote.log.storage.manager.class.name=A"});
  EXPECT_NE(why.find("millrace.s3.bucket is missing"), std::string::npos) << why;
}

TEST_F(NodeConfigTest, a_listener_of_a_protocol_that_does_not_exist_is_refused) {
  EXPECT_NE(refusal({"listeners=OTHER://127.0.0.1:9093"}).find("has no protocol"), std::string::npos);
  EXPECT_NE(
      refusal({"listeners=T://127.0.0.1:9093", "listener.security.protocol.map=T:TLS"}).find("TLS is not supported"),
      std::string::npos);
  EXPECT_EQ(refusal({"listeners=T://127.0.0.1:9093", "listener.security.protocol.map=T:PLAINTEXT"}), "accepted");
}

TEST_F(NodeConfigTest, a_listener_on_all_addresses_must_say_what_clients_are_told) {
  EXPECT_NE(refusal({"listeners=PLAINTEXT://0.0.0.0:9092"}).find("advertised.listeners"), std::string::npos);
  EXPECT_EQ(refusal({"listeners=PLAINTEXT://:9092", "advertised.listeners=PLAINTEXT://10.1.2.3:9092"}), "accepted");
  EXPECT_EQ(refusal({"listeners=PLAINTEXT://:9092", "advertised.listeners=PLAINTEXT://0.0.0.0:9092"}),
            "advertised.listeners: clients cannot connect to 0.0.0.0: write the address that they use, such as "
            "PLAINTEXT://localhost:9092");
}

TEST_F(NodeConfigTest, an_operator_means_all_addresses_by_0_0_0_0_and_a_user_those_of_ipv4) {
  ConfigSources sources{.sets = {"listeners=A://0.0.0.0:1,B://0.0.0.0:2", "advertised.listeners=A://[::1]:1,B://h:2",
                                 "listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT",
                                 "millrace.rpc.listener=0.0.0.0:3", "millrace.http.listener=0.0.0.0:4"}};
  const auto listens = [&](bool is_pod_of_operator) {
    sources.is_pod_of_operator = is_pod_of_operator;
    const NodeConfig config = read_node_config(fs_, sources).value();
    return config.listeners.at(0).at.to_string() + " " + config.listeners.at(1).at.to_string() + " " +
           config.rpc.to_string() + " " + config.http.to_string();
  };
  EXPECT_EQ(listens(true), "[::]:1 [::]:2 [::]:3 [::]:4");
  EXPECT_EQ(listens(false), "0.0.0.0:1 0.0.0.0:2 0.0.0.0:3 0.0.0.0:4");
}

TEST_F(NodeConfigTest, malformed_addresses_values_and_files_are_refused_by_name) {
  EXPECT_NE(refusal({"listeners=127.0.0.1:9092"}).find("NAME://HOST:PORT"), std::string::npos);
  EXPECT_NE(refusal({"millrace.http.listener=nowhere"}).find("millrace.http.listener"), std::string::npos);
  EXPECT_NE(refusal({"num.partitions=-3"}).find("num.partitions"), std::string::npos);
  EXPECT_NE(refusal({"nonsense"}).find("key=value"), std::string::npos);
  EXPECT_NE(refusal({}, "- a list\n").find("server.yaml"), std::string::npos);
  EXPECT_NE(refusal({}, "a: {b: c}\n").find("server.yaml:1"), std::string::npos);
  EXPECT_NE(refusal({}, "a: [\n").find("server.yaml"), std::string::npos);
}

TEST_F(NodeConfigTest, a_pasted_key_is_one_value_and_never_part_of_a_message) {
  const std::string line(64, 'Q');
  const std::string key = "-----BEGIN PRIVATE KEY-----\n" + line + "\n-----END PRIVATE KEY-----\n";
  const std::string tls = "listeners=SSL://127.0.0.1:9093\nssl.keystore.certificate.chain=\n" + key + key;
  const auto config = with({}, tls + "ssl.keystore.key=" + key + "node.id=7\n");
  ASSERT_TRUE(config) << config.error().context;
  EXPECT_EQ(config->id, BrokerId{7});
  EXPECT_TRUE(config->security.listeners.at(0).keys->keystore_text.starts_with(key));
  for (const std::string& broken : {key.substr(0, 95), "\n" + line + "\n"}) {
    EXPECT_EQ(refusal({}, "ssl.keystore.key=" + broken).find("QQQ"), std::string::npos) << broken;
  }
}

TEST_F(NodeConfigTest, messages_name_the_causes_that_people_overlook) {
  EXPECT_NE(refusal({"retention.ms=1"}).find("log.retention.ms"), std::string::npos);
  EXPECT_NE(refusal({}, "```yaml\nnode.id: 1\n```\n").find("Markdown fence"), std::string::npos);
  EXPECT_NE(refusal({}, "node.id:\xc2\xa0z\nbroker.rack: a\n").find("non-breaking space"), std::string::npos);
}

TEST_F(NodeConfigTest, a_port_without_tls_cannot_demand_certificates) {
  EXPECT_NE(refusal({"millrace.http.ssl.client.auth=required"}).find("millrace.http.tls.enable"), std::string::npos);
  EXPECT_NE(refusal({"listener.name.plaintext.ssl.client.auth=required"}).find("has no TLS"), std::string::npos);
}

}  // namespace
}  // namespace millrace::app
