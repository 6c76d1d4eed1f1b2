#pragma once

#include <memory>

#include "broker/app/config/node_config.h"
#include "broker/base/clock.h"
#include "broker/io/file_system.h"
#include "broker/mirror/schema_import.h"

namespace millrace::client_settings {
class FetchThreads;
class SourceLogins;
}  // namespace millrace::client_settings
namespace millrace::schemas {
class Registry;
}
namespace millrace::kafka_client {
struct Transport;
}

namespace millrace::app {

// Lets the mirrors of a node log in to their sources and import schemas. It has threads only while these wait for
// a server. Thread-safe. `fs` and `clock` must outlive it and the transports.
class NodeMirrors {
 public:
  NodeMirrors(const NodeConfig& config, io::FileSystem& fs, Clock& clock);
  ~NodeMirrors();  // stops
  NodeMirrors(const NodeMirrors&) = delete;
  NodeMirrors& operator=(const NodeMirrors&) = delete;

  // See mirror::UseSettings and client_settings::SourceLogins.
  Status use_settings(const ConfigValues& settings, bool is_tenant, kafka_client::Transport& transport) const;
  // See mirror::OpenSchemaImport. The registry is used until stop().
  Result<std::unique_ptr<mirror::SchemaImport>> open_schema_import(schemas::Registry& registry,
                                                                   const mirror::SchemaSource& source) const;
  // Cancels the requests for credentials and schemas, and waits for their threads. Do not call it on an event loop.
  void stop();

 private:
  const std::unique_ptr<client_settings::SourceLogins> logins_;
  const std::unique_ptr<client_settings::FetchThreads> imports_;
  io::FileSystem& fs_;
  Clock& clock_;
  const size_t schema_bytes_max_;
};

}  // namespace millrace::app
