#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/tls/base64.h"
#include "cli/console/accounts.h"
#include "cli/console/broker_samples.h"
#include "cli/console/manifest_edits.h"
#include "operator/api/schema.h"

namespace millrace::cli {

namespace {

// The manifest after an action; "direct" if the action does not concern it, or the message of an error.
std::string manifest_after(const char* action, const char* arguments) {
  constexpr const char* kTopic = R"({"apiVersion":"millrace.dev/v1alpha1","kind":"KafkaTopic",
    "metadata":{"name":"a","namespace":"n"},"status":{"configKeys":["retention.ms","segment.ms"]},
    "spec":{"clusterRef":{"name":"c"},"partitions":3,"config":{"retention.ms":1}}})";
  constexpr const char* kUser = R"({"apiVersion":"millrace.dev/v1alpha1","kind":"KafkaUser",
    "metadata":{"name":"a","namespace":"n"},
    "spec":{"clusterRef":{"name":"c"},"authentication":[{"type":"scram-sha-512"}],"quotas":{"producerByteRate":5},
            "acls":[{"resource":{"type":"topic","name":"t"},"operations":["Read","DescribeConfigs"]}]}})";
  constexpr const char* kSchema = R"({"apiVersion":"millrace.dev/v1alpha1","kind":"KafkaSchema",
    "metadata":{"name":"a","namespace":"n"},"status":{"version":2},
    "spec":{"clusterRef":{"name":"c"},"schema":"{}","compatibility":"FULL"}})";
  const console::Arguments given = *console::Arguments::parse(arguments);
  const std::optional<Ownership> subject = possible_owner(action, given);
  if (!subject || subject->name != "a") return "direct";
  const char* const text = subject->kind == "KafkaTopic" ? kTopic : subject->kind == "KafkaUser" ? kUser : kSchema;
  const kube::Object owner = api::with_defaults(*kube::Object::parse(text));
  const Result<kube::Json> edited = edited_manifest(owner, action, given);
  if (!edited) return "error: " + edited.error().context;
  return edited->is_null() ? "direct" : edited->at("after").get<std::string>();
}

using testing::AllOf, testing::HasSubstr, testing::Not;

TEST(ManifestEdits, ATopicOwnsItsSizeAndThePropertiesThatItHasNamed) {
  EXPECT_THAT(manifest_after("topic-alter", R"({"name":"a","partitions":"4"})"), HasSubstr("partitions: 4"));
  EXPECT_THAT(manifest_after("topic-alter", R"({"name":"a","partitions":"2"})"), HasSubstr("error"));
  EXPECT_THAT(manifest_after("topic-alter", R"({"name":"a","set":"segment.ms=9"})"), HasSubstr("segment.ms"));
  EXPECT_THAT(manifest_after("topic-alter", R"({"name":"a","unset":"retention.ms"})"),
              AllOf(HasSubstr("partitions: 3"), Not(HasSubstr("config"))));
  EXPECT_EQ(manifest_after("topic-alter", R"({"name":"a","set":"flush.ms=9"})"), "direct");
  EXPECT_EQ(manifest_after("topic-delete", R"({"name":"a"})"), "");
}

TEST(ManifestEdits, AUserOwnsItsPasswordAndTheAclsAndQuotasThatItNames) {
  EXPECT_THAT(manifest_after("acl-add", R"({"principal":"User:a","operation":"Write","topic":"u","prefixed":"true"})"),
              HasSubstr("patternType: prefix"));
  EXPECT_THAT(manifest_after("acl-remove", R"({"principal":"a","operation":"DESCRIBE_CONFIGS","topic":"t"})"),
              AllOf(HasSubstr("Read"), Not(HasSubstr("DescribeConfigs"))));
  EXPECT_EQ(manifest_after("acl-remove", R"({"principal":"a","operation":"Read","topic":"t","deny":"true"})"),
            "direct");
  EXPECT_THAT(manifest_after("quota-set", R"({"user":"a","set":"producer_byte_rate=7"})"),
              HasSubstr("producerByteRate: 7"));
  EXPECT_EQ(manifest_after("quota-unset", R"({"user":"a","unset":"consumer_byte_rate"})"), "direct");
  EXPECT_EQ(manifest_after("quota-set", R"({"user":"a","client-id":"c","set":"producer_byte_rate=7"})"), "direct");
  EXPECT_THAT(manifest_after("user-set", R"({"name":"a","password":"sesame"})"),
              AllOf(HasSubstr("kind: KafkaUser"), Not(HasSubstr("sesame"))));
}

TEST(ManifestEdits, ARoleAddsARuleForEachResource) {
  EXPECT_THAT(manifest_after("acl-grant", R"({"principal":"a","consumer":"true","topic":"u","group":"g"})"),
              AllOf(HasSubstr("name: u"), HasSubstr("type: group"), Not(HasSubstr("Write"))));
}

TEST(ManifestEdits, ASchemaOwnsItsTextItsLevelAndItsOwnVersion) {
  EXPECT_THAT(manifest_after("schema-register", R"({"subject":"a","type":"json","text":"true","reference":"r=s@3"})"),
              AllOf(HasSubstr("type: JSON"), HasSubstr("version: 3")));
  EXPECT_THAT(manifest_after("schema-set-level", R"({"name":"a","set":"NONE"})"), HasSubstr("compatibility: NONE"));
  EXPECT_EQ(manifest_after("schema-delete", R"({"name":"a","version":"1"})"), "direct");
  EXPECT_EQ(manifest_after("schema-delete", R"({"name":"a","version":"2"})"), "");
}

TEST(ConsoleLogins, TheUserWithTheMostLoginsMakesRoom) {
  std::vector<std::string> names{"anna"};
  const auto log_in = [&](const std::string& user) {
    const std::vector<std::string_view> users(names.begin(), names.end());
    if (const auto index = login_to_end(users, user)) names.erase(names.begin() + static_cast<ptrdiff_t>(*index));
    names.push_back(user);
  };
  for (int i = 0; i < 100; ++i) log_in("paul");
  EXPECT_EQ(names.size(), 33U);
  for (int i = 0; i < 1000; ++i) log_in("shop." + std::to_string(i % 200));
  EXPECT_EQ(names.size(), 256U);
  EXPECT_EQ(names.front(), "anna");
}

TEST(ConsoleLogins, TheTokensOfOneSubjectHaveOneName) {
  const auto name = [](const std::string& claims, const std::string& signature) {
    std::string text = tls::to_base64(claims);
    std::erase(text, '=');
    return name_of_token("e30." + text + "." + signature);
  };
  EXPECT_EQ(name(R"({"sub":"anna","exp":1})", "abcd"), name(R"({"sub":"anna","exp":22})", "efgh"));
  EXPECT_NE(name(R"({"sub":"anna"})", "abcd"), name(R"({"sub":"paul"})", "abcd"));
  EXPECT_EQ(name(R"({"client_id":"a"})", "abcd"), name(R"({"client_id":"a"})", "ab    cd"));
  EXPECT_NE(name(R"({"client_id":"a"})", "abcd"), name(R"({"client_id":"b"})", "abcd"));
  EXPECT_NE(name_of_token("one"), name_of_token("other"));
}

TEST(BrokerSamples, AddUpSeriesWhateverTheirLabelsContain) {
  const nlohmann::json sample = sample_of(R"(# HELP millrace_log_bytes 9
millrace_topic_sent_bytes_total{topic="a"} 1e3
millrace_topic_sent_bytes_total{topic="b"} 24
millrace_group_lag_seconds{group="} 99 \"\n{"} 7
millrace_group_lag_seconds{group="b"} 2
millrace_load_cpu_ratio NaN
millrace_server_request_seconds_bucket{api="Fetch",le="0.5"} 1
millrace_server_request_seconds_bucket{api="Produce",le="0.5"} 3
millrace_server_request_seconds_bucket{api="Produce",le="+Inf"} 4
)");
  EXPECT_EQ(sample["sentBytes"], 1024);
  EXPECT_EQ(sample["lagSeconds"], 7);
  EXPECT_EQ(sample["slowestGroup"], "} 99 \"\n{");
  EXPECT_EQ(sample["logBytes"], 0);
  EXPECT_EQ(sample["cpuRatio"], 0);
  EXPECT_EQ(sample["produceSeconds"], nlohmann::json::parse("[[0.5,3],[null,4]]"));
}

}  // namespace

}  // namespace millrace::cli
