#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace millrace::schemas {

inline constexpr size_t kRequestBytesMax = size_t{4} << 20;
inline constexpr size_t kResponseBytesMax = size_t{32} << 20;

// A request of the REST API, whether it came by HTTP, by CallRegistry or from another broker.
struct RestRequest {
  std::string method;
  std::string path, query;  // escaped
  std::string body;
};

struct RestResponse {
  int32_t status = 200;
  std::string body{};
};

// Confluent's error codes. Their first three digits are the status.
enum class Code : uint16_t {
  bad_request = 400,
  unauthorized = 401,
  no_route = 404,
  wrong_method = 405,
  incompatible = 409,
  request_too_large = 413,
  wrong_media_type = 415,
  too_many_requests = 429,
  forbidden = 40301,
  no_subject = 40401,
  no_version = 40402,
  no_schema = 40403,
  subject_deleted = 40404,
  subject_not_deleted = 40405,
  version_deleted = 40406,
  version_not_deleted = 40407,
  no_config = 40408,
  no_mode = 40409,
  invalid_schema = 42201,
  invalid_version = 42202,
  invalid_config = 42203,
  invalid_mode = 42204,
  not_permitted = 42205,
  referenced = 42206,
  invalid_subject = 42208,
  schema_too_large = 42209,
  context_not_empty = 42211,
  storage = 50001,
  timeout = 50002,
  forwarding = 50003,
  no_leader = 50004,
};

RestResponse refusal(Code code, std::string_view message);

}  // namespace millrace::schemas
