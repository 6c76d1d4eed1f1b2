#include "broker/app/config/config_file.h"

#include <gtest/gtest.h>

#include "broker/app/config/node_config.h"
#include "broker/io/sim/sim_file_system.h"

namespace millrace::app {
namespace {

class ConfigFileTest : public testing::Test {
 protected:
  using Values = std::vector<std::pair<std::string, std::string>>;
  Values read(const std::string& text) {
    EXPECT_TRUE(io::write_file_atomically(fs_, "server.properties", text));
    const auto settings = read_config_file(fs_, "server.properties");
    EXPECT_TRUE(settings) << settings.error().to_string();
    Values values;
    if (!settings) return values;
    for (const Setting& setting : *settings) values.emplace_back(setting.name, setting.value);
    return values;
  }
  Result<NodeConfig> configure(const std::string& text) {
    EXPECT_TRUE(io::write_file_atomically(fs_, "f", text));
    return read_node_config(fs_, {.files = {"f"}});
  }

  io::sim::SimFileSystem fs_{1};
};

TEST_F(ConfigFileTest, a_server_properties_is_read_as_java_reads_it) {
  EXPECT_EQ(read("\xef\xbb\xbf# Server Basics\r\n! another: comment=1\r\n\r\n  broker.id=1\r\nlisteners = "
                 "PLAINTEXT://h:1,\\\r\n"
                 "    \\ T://h:2\r\nnum.partitions\t3\r\nlog.dirs:/a\\\\b\r\nbroker.rack=\r\nempty"),
            (Values{{"broker.id", "1"},
                    {"listeners", "PLAINTEXT://h:1, T://h:2"},
                    {"num.partitions", "3"},
                    {"log.dirs", "/a\\b"},
                    {"broker.rack", ""},
                    {"empty", ""}}));
  EXPECT_EQ(read("a=b=c: d\\\n"), (Values{{"a", "b=c: d"}}));
  const auto twice = configure("node.id=1\nnode.id=2\n");
  ASSERT_TRUE(twice);
  EXPECT_EQ(twice->id, BrokerId{2}) << "the last one counts";
}

TEST_F(ConfigFileTest, yaml_is_read_as_before_and_takes_the_numbers_that_helm_writes) {
  EXPECT_EQ(read("# x=1\na.b: c=d\nlog.segment.bytes: 1.073741824e+09\nquoted: \"1e3\"\nratio: 0.5\nbig: 1.8e+308\n"),
            (Values{{"a.b", "c=d"},
                    {"log.segment.bytes", "1073741824"},
                    {"quoted", "1e3"},
                    {"ratio", "0.5"},
                    {"big", "1.8e+308"}}));
  EXPECT_EQ(read("# a comment\ra: 1\rb: 2\r"), (Values{{"a", "1"}, {"b", "2"}})) << "line ends of old editors";
  EXPECT_EQ(read("{a: 1, b: 2}"), (Values{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(read("\n"), Values{});
}

TEST_F(ConfigFileTest, all_that_is_wrong_is_said_at_once_and_where) {
  const auto wrong = configure("node.id=x\nlog.retention.hour=2\nnum.partitions=y\n");
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().context,
            "f:1: value 'x' of node.id is not a whole number\nf:2: unknown property log.retention.hour; did you mean "
            "log.retention.hours?\nf:3: value 'y' of num.partitions is not a whole number");
  const auto places = configure("listeners=nowhere\nmillrace.http.listener=nowhere\nlog.dirs=/a,/b\n");
  ASSERT_FALSE(places);
  for (const char* word : {"log.dirs: ", "listeners: ", "millrace.http.listener: "}) {
    EXPECT_NE(places.error().context.find(word), std::string::npos) << places.error().context;
  }
}

TEST_F(ConfigFileTest, what_only_zookeeper_or_older_releases_know_is_named_in_one_warning) {
  const auto config = configure(
      "zookeeper.connect=localhost:2181\ninter.broker.protocol.version=3.6\nnum.io.threads=8\nport=9092\n"
      "password.encoder.secret=x\n");
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->warnings,
            std::vector<std::string>{"f: ignored properties, which have no effect: zookeeper.connect, "
                                     "inter.broker.protocol.version, num.io.threads, port, password.encoder.secret"});
  EXPECT_FALSE(configure("advertised.host.name=broker.example\n")) << "clients would be told another address";
}

TEST_F(ConfigFileTest, brokers_reach_each_other_at_the_controllers_listener_of_a_kraft_configuration) {
  const std::string kraft =
      "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9093\n"
      "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER\n"
      "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL\n";
  const auto config = configure(kraft);
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->listeners.size(), 1u);
  EXPECT_EQ(config->rpc.to_string(), "[::]:9093");
  EXPECT_EQ(config->rpc_advertised.to_string(), "localhost:9093");
  EXPECT_EQ(config->warnings, std::vector<std::string>{"f: ignored properties, which have no effect: process.roles"});
  const auto elsewhere = configure(kraft + "millrace.rpc.listener=127.0.0.1:7\n");
  ASSERT_TRUE(elsewhere) << elsewhere.error().to_string();
  EXPECT_EQ(elsewhere->rpc.to_string(), "127.0.0.1:7");
  EXPECT_EQ(elsewhere->rpc_advertised.to_string(), "127.0.0.1:7");
  EXPECT_EQ(elsewhere->warnings.size(), 3u);
  const std::string with_tls = kraft + "listener.security.protocol.map=CONTROLLER:SSL\n";
  EXPECT_EQ(configure(with_tls).value().rpc.to_string(), "127.0.0.1:9093") << "a single node needs no TLS to itself";
  EXPECT_FALSE(configure(with_tls + "controller.quorum.voters=1@a:9093,2@b:9093\n"));
}

}  // namespace
}  // namespace millrace::app
