#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/objects/object_store.h"
#include "broker/objects/s3/credentials.h"

// Reads the bodies of responses. Each function returns nothing unless the text is a complete document of its kind.
namespace millrace::objects {

// Its texts are short and printable.
struct ErrorDocument {
  std::string code;
  std::string message;
  std::string region;  // of the bucket, if the request was signed for another
};
// Reads an error of S3 or of the security token service. It hides `token` if the message repeats it.
std::optional<ErrorDocument> read_error(std::string_view text, std::string_view token = "");

std::optional<Listing> read_listing(std::string_view text);  // of ListObjectsV2

std::optional<Credentials> read_assumed_role(std::string_view text);  // of AssumeRoleWithWebIdentity
std::optional<Credentials> read_pod_identity(std::string_view text);

// Shortens a server's text for a message of ours, and makes it printable.
std::string excerpt(std::string_view text);

}  // namespace millrace::objects
