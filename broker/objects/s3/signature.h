#pragma once

#include <chrono>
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

// A GET request for the path / without a body, in which only the host and the query are signed.
struct PresignedRequest {
  std::string host;
  std::string region;
  std::string service;
  std::string action;
  std::chrono::seconds lifetime;
};

// Returns all parameters of the request's query, which are not encoded.
std::map<std::string, std::string> presign(const PresignedRequest& request, const Credentials& credentials,
                                           Timestamp now_ms);

}  // namespace millrace::objects
