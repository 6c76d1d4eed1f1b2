#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/app/config/kafka_environment.h"
#include "broker/base/config_table.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/io/file_system.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/objects/settings.h"
#include "broker/security/settings.h"
#include "broker/server/server.h"

namespace millrace::app {

// The sources of the configuration. Each overrides the previous ones: defaults, files, variables, --set, --data-dir.
struct ConfigSources {
  // Property files, see config_file.h. A later file overrides earlier ones.
  std::vector<std::string> files;
  // The environment, if variables configure the broker as in Apache Kafka's image. Other defaults apply then; see
  // kafka_defaults.h.
  std::optional<Variables> kafka_environment;
  std::vector<std::string> sets;  // key=value
  std::string data_dir;           // "": log.dirs
  // This process runs in a pod that an operator made: 0.0.0.0 in `sets` stands for all addresses, those of IPv6 as
  // well.
  bool is_pod_of_operator = false;
};

// A node's checked configuration. Has typed fields for the properties that app/ uses.
struct NodeConfig {
  ConfigValues values;  // normalized; only properties that were set, and no secrets
  security::Settings security;
  std::optional<objects::Settings> object_store;
  std::vector<std::string> warnings;  // to be logged once
  BrokerId id;
  std::string data_dir;
  std::vector<server::ListenerOptions> listeners;
  std::vector<metadata::ListenerEndpoint> advertised;  // with the same names; port 0: the listener's own port
  io::Endpoint http;
  std::optional<io::Endpoint> schemas;      // nothing: the schema registry is off
  std::string schemas_security;             // the listener whose TLS and logins it uses, or ""
  io::Endpoint rpc;                         // the listening address
  io::Endpoint rpc_advertised;              // port 0: the listener's own port
  std::map<BrokerId, io::Endpoint> voters;  // the initial voters of the quorum; only this broker if none were set
  std::string cluster_id;
  std::string rack;
  uint16_t unopened_port = 0;  // the port of a controller listener that millrace.rpc.listener replaces
};

// Errors: invalid_config, and those of reading the files. The message has a line for each problem, with the key, its
// source and, for an unknown key, the most similar known one.
Result<NodeConfig> read_node_config(io::FileSystem& fs, const ConfigSources& sources);

// Returns the address to listen on. An empty host stands for all addresses, those of IPv4 as well.
io::Endpoint listening(io::Endpoint at);

// Parses "host:port". The host may be an IPv6 address in brackets, or empty.
Result<io::Endpoint> parse_endpoint(std::string_view text);

}  // namespace millrace::app
