#include "operator/connect/rest/client.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

namespace millrace::kafka_connect {
namespace {

Result<Connectors> connectors_from(const std::string& body) {
  return read_connectors([&](const RestRequest&) -> Result<std::string> { return body; });
}

TEST(ConnectClient, the_configuration_decides_which_tasks_exist) {
  const Result<Connectors> all = connectors_from(R"({"a": {"info": {"config": {}, "tasks": [{}, {}]}, "status": {
      "tasks": [{"id": 7, "state": "RUNNING"}, {"id": 1, "state": "FAILED"}]}}, "deleted": {"info": null}})");
  ASSERT_TRUE(all);
  EXPECT_EQ(all->size(), 1u);
  const std::vector<Instance>& tasks = all->at("a").tasks;
  ASSERT_EQ(tasks.size(), 2u);
  EXPECT_EQ(tasks[0].state, "UNASSIGNED");
  EXPECT_EQ(tasks[1].state, "FAILED");
}

TEST(ConnectClient, a_strange_response_is_an_error_and_not_an_empty_group) {
  for (const char* const body : {"", "[]", "null", "<html>", R"({"a": 1})", R"({"a": {"info": [], "status": 2}})"}) {
    EXPECT_FALSE(connectors_from(body)) << body;
  }
  EXPECT_FALSE(parse_response(std::string(100, '[') + std::string(100, ']')));
  EXPECT_TRUE(parse_response("\"\\\"" + std::string(100, '[') + "\""));
  EXPECT_EQ(parse_response(std::string(300'000, ',')).error().code, Errc::message_too_large);
}

}  // namespace
}  // namespace millrace::kafka_connect
