#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "broker/schemas/client/references.h"

namespace millrace::schema_client {
namespace {

// The registry has a reply for each "METHOD TARGET", and answers other requests with 404.
Client scripted(const std::map<std::string, Reply>& replies) {
  return Client([replies](const Call& call) -> Result<Reply> {
    const auto found = replies.find(call.method + " " + call.target);
    return found == replies.end() ? Reply{404, ""} : found->second;
  });
}

std::string outcome(int status, const std::string& body) {
  const Result<nlohmann::json> reply = scripted({{"GET /", {status, body}}}).get("/");
  return reply ? "ok" : std::string(name_of(reply.error().code)) + ": " + reply.error().context;
}

TEST(SchemaClient, a_refusal_has_a_code_and_the_message_of_the_registry) {
  EXPECT_EQ(outcome(409, R"({"error_code":40901,"message":"m"})"), "conflict: m");
  EXPECT_EQ(outcome(422, R"({"error_code":42201,"message":"m"})"), "invalid_argument: m");
  EXPECT_EQ(outcome(422, R"({"error_code":42205,"message":"m"})"), "policy_violation: m");
  EXPECT_EQ(outcome(422, R"({"error_code":42206,"message":"m"})"), "in_use: m");
  EXPECT_EQ(outcome(500, R"({"error_code":50004,"message":"m"})"), "io: m");
  EXPECT_EQ(outcome(403, R"({"message":7})"), "permission_denied: access is denied");
  EXPECT_EQ(outcome(502, "<html>"), "io: the response has the HTTP status 502");
  EXPECT_EQ(outcome(302, ""), "malformed: the response has the HTTP status 302");
}

TEST(SchemaClient, replies_of_other_servers_are_errors) {
  const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
  EXPECT_EQ(outcome(200, "<html>"), "malformed: the response is not JSON");
  EXPECT_EQ(outcome(200, deep), "malformed: the response is nested too deeply");
  EXPECT_EQ(outcome(200, "\"\\\"" + deep + "\""), "ok");
  for (const char* const body : {"7", "[]", "null", R"({"id":"1","schema":1,"is_compatible":"yes"})"}) {
    const Client client([body](const Call&) -> Result<Reply> { return Reply{200, body}; });
    EXPECT_FALSE(read_version(client, "a", 1)) << body;
    EXPECT_FALSE(register_version(client, "a", {}, false)) << body;
    EXPECT_FALSE(check_schema(client, "a", {}, false, 1)) << body;
  }
}

TEST(SchemaClient, the_version_is_looked_up_if_a_registration_returns_only_the_id) {
  const Client client =
      scripted({{"POST /subjects/a%2Fb/versions?normalize=true", {200, R"({"id":7})"}},
                {"POST /subjects/a%2Fb?normalize=true", {200, R"({"id":7,"version":2,"schema":""})"}}});
  EXPECT_EQ(register_version(client, "a/b", {}, true).value().version, 2);
  EXPECT_EQ(register_version(client, "a/b", {.text = "\xff"}, true).error().code, Errc::invalid_argument);
}

TEST(SchemaClient, references_are_pinned_in_the_context_of_the_referrer) {
  const Client client = scripted({{"GET /subjects/%3A.x%3Ab/versions/latest", {200, R"({"version":4,"schema":""})"}}});
  Definition schema{.references = {{"B", "b"}}};
  ASSERT_TRUE(pin_references(client, ":.x:a", schema));
  EXPECT_EQ(schema.references[0].version, 4);
  EXPECT_EQ(pin_references(client, "a", schema).error().context,
            "reference B needs version 4 of subject b, which does not exist");
}

}  // namespace
}  // namespace millrace::schema_client
