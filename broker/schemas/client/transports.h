#pragma once

#include <chrono>
#include <map>
#include <string>

#include "broker/base/clock.h"
#include "broker/io/file_system.h"
#include "broker/schemas/client/client.h"

namespace millrace::admin {
class Client;
}
namespace millrace::http {
class StopSignal;
}
namespace millrace::kafka_client {
class Cluster;
}

// The ways to a registry. None of these functions sends a request. Copies of a client share its connection.
namespace millrace::schema_client {

struct HttpOptions {
  std::string url;
  // Properties of Confluent's clients, with or without the prefix "schema.registry.".
  std::map<std::string, std::string> settings{};
  Duration request_timeout = std::chrono::seconds(30);
  size_t reply_bytes_max = kReplyBytesMax;
  const http::StopSignal* stop = nullptr;  // cancels requests, and must outlive the client
};
// Any registry, by its URL. It follows no redirect. Error: invalid_config, with a complete message that has no secret.
Result<Client> over_http(io::FileSystem& files, const HttpOptions& options);

// The built-in registry, with the login of the Kafka connection. The argument must outlive the client.
Client over_kafka(kafka_client::Cluster& cluster);
// With `is_for_tenant`, the registry follows no alias.
Client over_kafka(admin::Client& kafka, bool is_for_tenant = false);

}  // namespace millrace::schema_client
