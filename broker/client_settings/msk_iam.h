#pragma once

#include <string>

#include "broker/client_settings/secret_cache.h"
#include "broker/io/file_system.h"
#include "broker/objects/s3/credential_source.h"

// The IAM login of Amazon MSK, as AWS's library aws-msk-iam-auth makes it.
namespace millrace::client_settings {

// The region in a host name of AWS, or else that of AWS_REGION or AWS_DEFAULT_REGION. Error: permission_denied.
Result<std::string> region_of(const std::string& host, const objects::Environment& environment);

// The message of the mechanism AWS_MSK_IAM for one broker.
std::string msk_message(const std::string& host, const std::string& region, const objects::Credentials& credentials,
                        Timestamp now_ms);
// The token for the mechanism OAUTHBEARER.
std::string msk_token(const std::string& region, const objects::Credentials& credentials, Timestamp now_ms);

// Gets the credentials of this process from the first source that its environment names: access keys, a web identity,
// or EKS Pod Identity. It reads no profile, and never asks the instance metadata service. Blocks.
Result<Secret> fetch_aws_identity(const std::string& host, const objects::Environment& environment, io::FileSystem& fs,
                                  const Clock& clock, const http::StopSignal& stop);

}  // namespace millrace::client_settings
