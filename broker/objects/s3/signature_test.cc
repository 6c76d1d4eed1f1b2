#include "broker/objects/s3/signature.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace millrace::objects {
namespace {

// The inputs and results are those of the examples in Amazon S3's API reference.
std::string example_authorization(std::string target, Headers headers) {
  constexpr Timestamp kExampleTimeMs = 1'369'353'600'000;
  headers["x-amz-content-sha256"] = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
  HttpRequest request{.method = "GET",
                      .url = {.host = "examplebucket.s3.amazonaws.com", .target = std::move(target)},
                      .headers = headers};
  sign(request, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1", kExampleTimeMs);
  return request.headers.at("authorization");
}

TEST(Signature, equals_the_published_examples) {
  EXPECT_EQ(example_authorization("/test.txt", {{"range", "bytes=0-9"}}),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_THAT(example_authorization("/?" + canonical_query({{"prefix", "J"}, {"max-keys", "2"}}), {}),
              testing::EndsWith("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

// MinIO accepts a header that is not signed, but Amazon S3 does not.
TEST(Signature, covers_the_session_token_and_the_checksum) {
  HttpRequest request{.method = "PUT", .url = {.host = "store"}, .headers = {{"content-md5", "a"}}};
  sign(request, {"key", "secret", "token"}, "r", 0);
  EXPECT_THAT(request.headers.at("authorization"),
              testing::HasSubstr("=content-md5;host;x-amz-content-sha256;x-amz-date;x-amz-security-token,"));
}

TEST(Signature, a_query_escapes_all_but_unreserved_characters) {
  EXPECT_EQ(canonical_query({{"b", "a/b+c=d e~\xff"}, {"a", ""}}), "a=&b=a%2Fb%2Bc%3Dd%20e~%FF");
}

}  // namespace
}  // namespace millrace::objects
