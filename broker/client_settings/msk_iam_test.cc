#include "broker/client_settings/msk_iam.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/base/strings.h"
#include "broker/tls/base64.h"

namespace millrace::client_settings {
namespace {

// The expected values are the output of aws-msk-iam-auth 2.3.2 for these inputs, except for the user agent.
constexpr Timestamp kSignedAtMs = 1'798'828'152'000;
constexpr const char* kMskHost = "b-1.orders.abc123.c2.kafka.eu-central-1.amazonaws.com";
const objects::Credentials kLasting{"AKIDMADEUP", "made/up+secret"};
const objects::Credentials kTemporary{"ASIAMADEUP", "made/up+secret", "made+up/session=="};

// The host and the parameters of the URL in a token.
std::vector<std::string> parts_of_token(std::string token) {
  EXPECT_TRUE(is_alphanumeric(token, "-_")) << token;
  std::replace(token.begin(), token.end(), '-', '+');
  std::replace(token.begin(), token.end(), '_', '/');
  std::string url = tls::from_base64(token.append((4 - token.size() % 4) % 4, '=')).value();
  std::replace(url.begin(), url.end(), '?', '&');
  const std::vector<std::string_view> parts = split(url, '&');
  return {parts.begin(), parts.end()};
}

TEST(MskIam, the_message_equals_that_of_the_library_of_aws) {
  auto expected = nlohmann::json::parse(R"({
      "x-amz-date":"20270101T182912Z","x-amz-signedheaders":"host",
      "x-amz-signature":"177900ca302a509fe9d83111c61e908799f0364d8bd93578788659858d94cdd1",
      "host":"b-1.orders.abc123.c2.kafka.eu-central-1.amazonaws.com","action":"kafka-cluster:Connect",
      "x-amz-expires":"900","version":"2020_10_22","x-amz-algorithm":"AWS4-HMAC-SHA256",
      "x-amz-credential":"AKIDMADEUP/20270101/eu-central-1/kafka-cluster/aws4_request","user-agent":"millrace"})");
  EXPECT_EQ(msk_message(kMskHost, "eu-central-1", kLasting, kSignedAtMs), expected.dump());
  expected["x-amz-credential"] = "ASIAMADEUP/20270101/eu-central-1/kafka-cluster/aws4_request";
  expected["x-amz-security-token"] = "made+up/session==";
  expected["x-amz-signature"] = "3a4b45e4723f44da6fbd07c04dcb344ed0c78529a6e827dc7f0255bb43c9cccf";
  EXPECT_EQ(msk_message(kMskHost, "eu-central-1", kTemporary, kSignedAtMs), expected.dump());
}

TEST(MskIam, the_token_has_the_host_and_the_parameters_of_the_library_of_aws) {
  const std::vector<std::string> expected{
      "https://kafka.eu-central-1.amazonaws.com",
      "Action=kafka-cluster%3AConnect",
      "X-Amz-Security-Token=made%2Bup%2Fsession%3D%3D",
      "X-Amz-Algorithm=AWS4-HMAC-SHA256",
      "X-Amz-Date=20270101T182912Z",
      "X-Amz-SignedHeaders=host",
      "X-Amz-Expires=900",
      "X-Amz-Credential=ASIAMADEUP%2F20270101%2Feu-central-1%2Fkafka-cluster%2Faws4_request",
      "X-Amz-Signature=6b2722c410f406f85957e3d0a2f3bd168588b8b1af17a0c36ae22025549f3ec0",
      "User-Agent=millrace"};
  EXPECT_THAT(parts_of_token(msk_token("eu-central-1", kTemporary, kSignedAtMs)),
              testing::UnorderedElementsAreArray(expected));
  EXPECT_THAT(parts_of_token(msk_token("eu-central-1", kLasting, kSignedAtMs)),
              testing::Contains("X-Amz-Signature=a57f1f4c7f6b2ff28b8b3ff387007eddaa81b31f3c6a1e2ceb023e3fe387f44e"));
}

TEST(MskIam, the_region_is_that_of_the_host_or_else_of_the_environment) {
  const objects::Environment in_ohio = [](std::string_view name) { return name == "AWS_REGION" ? "us-east-2" : ""; };
  EXPECT_EQ(region_of(kMskHost, in_ohio).value(), "eu-central-1");
  EXPECT_EQ(region_of("boot-a-1.c1.kafka-serverless.us-gov-west-1.amazonaws.com", in_ohio).value(), "us-gov-west-1");
  EXPECT_EQ(region_of("b-1.a.c2.kafka.cn-north-1.amazonaws.com.cn", in_ohio).value(), "cn-north-1");
  EXPECT_EQ(region_of("my-kafka-1.example.com", in_ohio).value(), "us-east-2");
  EXPECT_THAT(region_of("10.0.0.1", [](const char*) { return ""; }).error().context, testing::HasSubstr("AWS_REGION"));
}

}  // namespace
}  // namespace millrace::client_settings
