#include "operator/desired/object_storage.h"

#include <nlohmann/json.hpp>

#include <gmock/gmock.h>

#include "operator/desired/desired.h"
#include "operator/desired/desired_test_support.h"

namespace millrace::desired {
namespace {

kube::Json pod_with_bucket(const std::string& fields) {
  const api::KafkaCluster given = cluster("{objectStorage: {bucket: kafka, region: r, " + fields + "}}");
  return stateful_set(given, {}, "id").json()["spec"]["template"]["spec"];
}

TEST(ObjectStoragePod, mounts_secrets_without_depending_on_them) {
  const kube::Json pod =
      pod_with_bucket("caSecretRef: {name: ca}, credentials: {type: secret, secretRef: {name: keys}}");
  const kube::Json& container = pod["containers"][0];
  EXPECT_THAT(
      container["args"].get<std::vector<std::string>>(),
      testing::IsSupersetOf({"remote.log.storage.system.enable=true", "millrace.s3.bucket=kafka",
                             "millrace.s3.credentials=files", "millrace.s3.credentials.location=/etc/millrace-s3",
                             "millrace.s3.ca.location=/etc/millrace-s3-ca/ca.crt"}));
  EXPECT_EQ(container["volumeMounts"].back()["mountPath"], "/etc/millrace-s3");
  EXPECT_EQ(pod["volumes"].back()["secret"], kube::Json({{"secretName", "keys"}, {"optional", true}}));
}

TEST(ObjectStoragePod, has_a_token_for_web_identity_and_keeps_the_role_as_text) {
  const kube::Json pod = pod_with_bucket("credentials: {type: web-identity, roleARN: '$(POD_NAME)'}");
  EXPECT_EQ(pod["volumes"].back()["projected"]["sources"][0]["serviceAccountToken"]["audience"], "sts.amazonaws.com");
  EXPECT_THAT(pod["containers"][0]["env"].dump(), testing::HasSubstr(R"x("AWS_ROLE_ARN","value":"$$(POD_NAME)")x"));
  EXPECT_EQ(pod["containers"][0]["env"].back()["value"], "/etc/millrace-s3/token");
}

TEST(ObjectStoragePod, tiers_new_topics_only_with_a_bucket_and_unless_the_user_decides) {
  const auto all_objects = [](const std::string& spec) {
    std::string text;
    for (const kube::Object& object : objects_of(cluster("{" + spec + "}"), {}, "id")) text += object.json().dump();
    return text;
  };
  const std::string bucket = "objectStorage: {bucket: kafka, region: r, credentials: {type: environment}}";
  const auto has_argument = testing::HasSubstr("millrace.tiering.new.topics=true");
  EXPECT_THAT(all_objects(bucket), has_argument);
  EXPECT_THAT(all_objects(bucket + ", config: {millrace.tiering.new.topics: false}"),
              testing::AllOf(testing::Not(has_argument), testing::HasSubstr("millrace.tiering.new.topics: ")));
  EXPECT_THAT(all_objects(""), testing::Not(testing::HasSubstr("tiering")));
}

}  // namespace
}  // namespace millrace::desired
