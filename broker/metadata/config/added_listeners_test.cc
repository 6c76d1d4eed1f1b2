#include "broker/metadata/config/added_listeners.h"

#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

class AddedListenersTest : public testing::Test {
 protected:
  AddedListenersTest() {
    for (const std::string_view name : {kListenersName, kListenerProtocolsName}) {
      cluster.keys.push_back({.name = name, .type = ConfigType::list, .fallback = "", .dynamic = true});
    }
    cluster.set_level(kAddedListenersLevel);
    EXPECT_EQ(change(kListenerProtocolsName, "NEW:PLAINTEXT,SECURE:SSL"), "");
  }
  // Returns the error's text, or "" if the change is made.
  std::string change(std::string_view name, std::optional<std::string> value, std::string broker = "1",
                     ConfigOperation operation = ConfigOperation::set) {
    if (!value) operation = ConfigOperation::remove;
    AlterConfigs command;
    command.resources.push_back(
        {{static_cast<int8_t>(ConfigResourceType::broker), std::move(broker)},
         {{.name = std::string(name), .operation = static_cast<int8_t>(operation), .value = std::move(value)}}});
    const Status outcome = cluster(command).resources.at(0).second;
    return outcome ? "" : outcome.error().context;
  }
  std::string address(std::string_view listener) const {
    EXPECT_EQ(cluster.restored()->brokers, cluster.image().brokers);
    const ListenerEndpoint* at = cluster.image().find_broker(BrokerId{1})->endpoint(listener);
    return at == nullptr ? "none" : at->host + ":" + std::to_string(at->port);
  }
  void start_with(std::vector<ListenerEndpoint> listeners = {{"PLAINTEXT", "host1", 9092}}) {
    RegisterBroker again = cluster.registration(1);
    again.listeners = std::move(listeners);
    again.features = own_features();
    ASSERT_TRUE(cluster(again).has_value());
  }
  TestCluster cluster{2};
};

TEST_F(AddedListenersTest, clients_learn_the_address_until_the_listener_is_removed) {
  ASSERT_EQ(change("listeners", "PLAINTEXT://:9092,NEW://192.0.2.1:9093"), "");
  EXPECT_EQ(address("NEW"), "192.0.2.1:9093");
  ASSERT_EQ(change("listeners", "PLAINTEXT://:9092,NEW://:9094"), "");
  EXPECT_EQ(address("NEW"), "host1:9094");
  ASSERT_EQ(change("listeners", std::nullopt), "");
  EXPECT_EQ(address("NEW"), "none");
  EXPECT_EQ(address("PLAINTEXT"), "host1:9092");
}

TEST_F(AddedListenersTest, an_advertised_address_survives_a_restart_and_keeps_its_listener) {
  ASSERT_EQ(change("listeners", "PLAINTEXT://:9092,NEW://:9093"), "");
  ASSERT_EQ(change("advertised.listeners", "PLAINTEXT://proxy:1,NEW://proxy:2"), "");
  start_with();
  EXPECT_EQ(address("PLAINTEXT"), "host1:9092");
  EXPECT_EQ(address("NEW"), "proxy:2");
  EXPECT_EQ(change("listeners", "PLAINTEXT://:9092"), "advertised.listeners: broker 1 has no listener NEW");
}

TEST_F(AddedListenersTest, mistakes_are_refused_with_their_cause) {
  const std::pair<const char*, const char*> mistakes[] = {
      {"NEW://:9093", "PLAINTEXT is missing"},
      {"", "PLAINTEXT is missing"},
      {"PLAINTEXT://:9092,NEW", "is not NAME://HOST:PORT"},
      {"PLAINTEXT://:9092,NEW://:9092", "have the same port"},
      {"PLAINTEXT://:9092,NEW://:1,NEW://:2", "NEW appears twice"},
      {"PLAINTEXT://:9092,NEW://:0", "needs a port"},
      {"PLAINTEXT://:9092,NEW://example.com:1", "must be empty, localhost or an IP address"},
      {"PLAINTEXT://:9092,OTHER://:9093", "OTHER has no protocol"},
      {"PLAINTEXT://:9092,SECURE://:9093", "SSL of SECURE"}};
  for (const auto& [value, cause] : mistakes) {
    EXPECT_NE(change("listeners", value).find(cause), std::string::npos) << value;
  }
  EXPECT_NE(change("listeners", "PLAINTEXT://:9092", "").find("single broker"), std::string::npos);
  EXPECT_NE(change("listeners", "NEW://:1", "1", ConfigOperation::append).find("whole list"), std::string::npos);
  cluster.set_level(kAddedListenersLevel - 1);
  EXPECT_NE(change("listeners", "PLAINTEXT://:9092").find("millrace.version"), std::string::npos);
  EXPECT_FALSE(cluster.image().broker_config.at(BrokerId{1}).contains("listeners"));
}

TEST_F(AddedListenersTest, an_open_listener_keeps_its_protocol) {
  ASSERT_EQ(change(kListenerProtocolsName, "OTHER:PLAINTEXT"), "");
  ASSERT_EQ(change("listeners", "PLAINTEXT://:9092,OTHER://:9093"), "");
  EXPECT_NE(change(kListenerProtocolsName, "OTHER:SSL"), "");
  EXPECT_NE(change(kListenerProtocolsName, "OTHER:PLAINTEXT,PLAINTEXT:SSL"), "");
  EXPECT_NE(change(kListenerProtocolsName, "OTHER:PLAINTEXT,NONE"), "");
  EXPECT_NE(change(kListenerProtocolsName, std::nullopt), "");
}

TEST_F(AddedListenersTest, a_restart_with_other_listeners_does_not_block_other_changes) {
  ASSERT_EQ(change("listeners", "PLAINTEXT://:9092"), "");
  start_with({{"PLAINTEXT", "host1", 9092}, {"NEW", "host1", 9093}});
  EXPECT_EQ(change("broker.rack", "a"), "");
}

TEST_F(AddedListenersTest, a_listener_that_leaves_the_brokers_file_does_not_return_as_an_added_one) {
  ASSERT_EQ(change("listeners", "PLAINTEXT://:9092,NEW://:9093"), "");
  start_with({{"INTERNAL", "host1", 9094}});
  EXPECT_EQ(address("PLAINTEXT"), "none");
  EXPECT_EQ(address("NEW"), "host1:9093");
}

TEST_F(AddedListenersTest, the_next_broker_with_the_same_id_inherits_no_listener) {
  ASSERT_EQ(change("listeners", "PLAINTEXT://:9092,NEW://:9093"), "");
  ASSERT_TRUE(cluster(UnregisterBroker{BrokerId{1}}).has_value());
  start_with();
  EXPECT_EQ(address("NEW"), "none");
}

TEST_F(AddedListenersTest, the_list_may_name_controller_listeners) {
  cluster.static_config[std::string(kControllerListenersName)] = "CONTROLLER";
  EXPECT_EQ(change("listeners", "PLAINTEXT://:9092,CONTROLLER://host1:9093"), "");
}

}  // namespace
}  // namespace millrace::metadata
