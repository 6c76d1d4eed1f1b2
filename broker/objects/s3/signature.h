#pragma once

#include <map>
#include <string>

#include "broker/objects/s3/credentials.h"
#include "broker/objects/s3/http_client.h"

// Signature version 4 of AWS.
namespace millrace::objects {

// Encodes a query in the only form that sign() accepts.
std::string canonical_query(const std::map<std::string, std::string>& parameters);

// Adds the headers that authenticate the request, and signs all its headers. The body is signed only through the
// header x-amz-content-sha256 or content-md5. The target must be encoded, and its query canonical.
void sign(HttpRequest& request, const Credentials& credentials, const std::string& region, Timestamp now_ms);

}  // namespace millrace::objects
