#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace millrace::protocol {

// All APIs between brokers and clients that have a schema. handlers/handlers.cc lists those that Millrace
// serves.
enum class ApiKey : int16_t {
#define X(name, Name, key, version_min, version_max, flexible) name = key,
#include "broker/protocol/messages/api_table.inc"
#undef X
};

// Keys from here on belong to requests that only Millrace's brokers send to each other.
inline constexpr int16_t kFirstOwnApi = 20'000;

struct ApiInfo {
  ApiKey key;
  std::string_view name;  // Kafka's name, such as "DescribeConfigs"
  int16_t version_min;
  int16_t version_max;
  int16_t flexible_min;  // first version with compact lengths and tagged fields
};

// All APIs, sorted by key.
std::span<const ApiInfo> api_infos();
const ApiInfo* find_api(int16_t key);  // null if the key is unknown
std::string_view name(ApiKey key);

// Return header versions (KIP-482): 1 or 2 for requests, 0 or 1 for responses. The ApiVersions response always has 0,
// so that any client can read it.
int16_t request_header_version(ApiKey key, int16_t version);
int16_t response_header_version(ApiKey key, int16_t version);

}  // namespace millrace::protocol
