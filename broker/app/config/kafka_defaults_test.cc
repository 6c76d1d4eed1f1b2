#include "broker/app/config/kafka_defaults.h"

#include <map>

#include <gtest/gtest.h>

namespace millrace::app {
namespace {

using Properties = std::map<std::string, std::string>;

Properties completed(const Properties& written) {
  std::vector<Setting> settings;
  for (const auto& [name, value] : written) settings.push_back({name, value, "KAFKA_X"});
  EXPECT_EQ(complete_like_kafka(settings, "c0ffee"), std::vector<std::string>());
  Properties result;
  for (const Setting& setting : settings) result[setting.name] = setting.value;
  return result;
}

std::string refusal(const Properties& written) {
  std::vector<Setting> settings;
  for (const auto& [name, value] : written) settings.push_back({name, value, "KAFKA_X"});
  const std::vector<std::string> problems = complete_like_kafka(settings, "c0ffee");
  return problems.size() == 1 ? problems[0] : std::to_string(problems.size()) + " problems";
}

TEST(KafkaDefaults, without_properties_a_broker_serves_the_host_through_a_published_port) {
  EXPECT_EQ(completed({}), (Properties{{"listeners", "PLAINTEXT://:9092"},
                                       {"advertised.listeners", "PLAINTEXT://localhost:9092"},
                                       {"log.dirs", "/var/lib/kafka/data"}}));
}

TEST(KafkaDefaults, listeners_and_advertised_listeners_follow_from_each_other) {
  EXPECT_EQ(completed({{"advertised.listeners", "IN://kafka:19092,OUT://[::1]:9092"}})["listeners"],
            "IN://:19092,OUT://:9092");
  const Properties derived =
      completed({{"listeners", "IN://:19092,OUT://10.0.0.7:9092,C://:9093"}, {"controller.listener.names", "C"}});
  EXPECT_EQ(derived.at("advertised.listeners"), "IN://c0ffee:19092,OUT://10.0.0.7:9092,C://c0ffee:9093");
  EXPECT_EQ(completed({{"advertised.listeners", "IN://:19092,OUT://a:9092"}})["advertised.listeners"],
            "IN://c0ffee:19092,OUT://a:9092");
}

TEST(KafkaDefaults, a_directory_under_its_older_name_counts) {
  EXPECT_FALSE(completed({{"log.dir", "/data"}}).contains("log.dirs"));
}

TEST(KafkaDefaults, obeyed_properties_of_a_node_with_both_roles_are_gone) {
  const Properties left = completed({{"node.id", "1"},
                                     {"process.roles", "broker,controller"},
                                     {"controller.quorum.voters", "1@a:9093,2@b:9093,3@c:9093"},
                                     {"listeners", "P://:9092,C://:9093"},
                                     {"controller.listener.names", "C"},
                                     {"inter.broker.listener.name", "P"}});
  EXPECT_FALSE(left.contains("process.roles"));
  EXPECT_FALSE(left.contains("inter.broker.listener.name"));
  EXPECT_FALSE(left.contains("millrace.rpc.listener")) << "it is the listener for controllers";
  EXPECT_EQ(left.at("millrace.cluster.id").size(), 22u) << "all brokers need the same";
}

TEST(KafkaDefaults, brokers_without_a_listener_for_controllers_can_still_be_reached) {
  Properties written{{"node.id", "4"}, {"process.roles", "broker"}, {"controller.quorum.voters", "1@a:9093"}};
  EXPECT_EQ(completed(written)["millrace.rpc.listener"], ":9091");
  EXPECT_EQ(completed(written)["millrace.rpc.advertised.listener"], "c0ffee:9091");
  written["node.id"] = "1";
  EXPECT_EQ(completed(written)["millrace.rpc.listener"], ":9093");
  EXPECT_FALSE(completed(written).contains("millrace.rpc.advertised.listener")) << "the list of voters has it";
  written["controller.quorum.voters"] = "1@a";
  EXPECT_FALSE(completed(written).contains("millrace.rpc.listener")) << "the check of the voters names the mistake";
}

TEST(KafkaDefaults, the_port_of_a_voter_tells_the_listener_for_controllers) {
  Properties written{{"node.id", "1"}, {"controller.quorum.voters", "1@a:9093"}, {"listeners", "P://:9092,C://:9093"}};
  EXPECT_EQ(completed(written)["controller.listener.names"], "C");
  written["listeners"] = "P://:9093";
  EXPECT_FALSE(completed(written).contains("controller.listener.names")) << "clients need a listener";
}

TEST(KafkaDefaults, a_bootstrap_server_is_enough_for_a_single_node) {
  for (const char* own : {"localhost:9093", "c0ffee:9093", "kafka:9093"}) {
    const Properties left =
        completed({{"controller.quorum.bootstrap.servers", own}, {"advertised.listeners", "PLAINTEXT://kafka:9092"}});
    EXPECT_FALSE(left.contains("controller.quorum.bootstrap.servers")) << own;
  }
  EXPECT_EQ(refusal({{"controller.quorum.bootstrap.servers", "localhost:9093,other:9093"}}),
            "KAFKA_X: the addresses lack ids: set controller.quorum.voters instead, to ID@HOST:PORT of each broker");
}

TEST(KafkaDefaults, a_mistyped_role_is_refused) {
  for (const char* roles : {"brokr", "broker,controler", "broker controller"}) {
    EXPECT_NE(refusal({{"process.roles", roles}}).find("is not a role: set broker,controller"), std::string::npos)
        << roles;
  }
}

TEST(KafkaDefaults, a_place_in_the_cluster_that_no_node_can_take_is_refused) {
  EXPECT_EQ(refusal({{"process.roles", "controller"}}),
            "KAFKA_X: a node cannot be a controller only, because brokers are controllers, too: remove this node, and "
            "name the brokers in controller.quorum.voters");
  EXPECT_EQ(refusal({{"process.roles", "broker,controller"}, {"controller.quorum.voters", "1@a:9093"}}),
            "KAFKA_X: '1@a:9093' does not name this node, whose node.id is 0: correct one of them");
}

}  // namespace
}  // namespace millrace::app
