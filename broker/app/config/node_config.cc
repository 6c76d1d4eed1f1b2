#include "broker/app/config/node_config.h"

#include <algorithm>
#include <map>

#include "broker/app/config/config_file.h"
#include "broker/app/config/image_variables.h"
#include "broker/app/config/kafka_defaults.h"
#include "broker/app/config/single_node.h"
#include "broker/base/host_port.h"
#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/listener.h"
#include "broker/objects/objects_config.h"
#include "broker/properties/process_config.h"
#include "broker/properties/properties.h"
#include "broker/security/security_config.h"

namespace millrace::app {
namespace {

// Collects all problems, one a line, so that a user can correct them together.
class Problems {
 public:
  void add(const std::string& problem) { text_ += (text_.empty() ? "" : "\n") + problem; }
  void add(const Status& outcome) {
    if (!outcome) add(outcome.error().context);
  }
  void add_all(const std::vector<std::string>& problems) {
    for (const std::string& problem : problems) add(problem);
  }
  Status outcome() const { return text_.empty() ? ok() : Status(Error{Errc::invalid_config, text_}); }

 private:
  std::string text_;
};

Status add_file(io::FileSystem& fs, const std::string& file, std::vector<Setting>& settings) {
  TRY_ASSIGN(std::vector<Setting> more, read_config_file(fs, file));
  // As in Kafka, the newer name beats the older one wherever they stand.
  std::stable_partition(more.begin(), more.end(),
                        [](const Setting& setting) { return properties::newer_name(setting.name) != setting.name; });
  std::move(more.begin(), more.end(), std::back_inserter(settings));
  return ok();
}

Status add_optional_file(io::FileSystem& fs, const std::string& file, std::vector<Setting>& settings,
                         NodeConfig& config) {
  const std::string path = file + std::string(kOptionalSuffix);
  TRY_ASSIGN(const bool is_there, fs.exists(path));
  if (!is_there) return ok();
  std::vector<Setting> all;
  TRY(add_file(fs, path, all));
  for (Setting& setting : all) {
    if (properties::is_known(setting.name)) {
      settings.push_back(std::move(setting));
    } else {
      config.warnings.push_back(setting.source + ": this release does not know " + setting.name + " and ignores it");
    }
  }
  return ok();
}

// An operator writes 0.0.0.0 for all addresses of a pod. Kubernetes may use the pod's IPv6 address.
void listen_on_all_addresses(Setting& setting) {
  constexpr std::string_view kWritten = "0.0.0.0:", kMeant = "[::]:";
  const auto keys = {properties::kListeners.name, properties::kRpcListener.name, properties::kHttpListener.name,
                     metadata::kSchemasListener.name};
  if (std::find(keys.begin(), keys.end(), setting.name) == keys.end()) return;
  for (size_t at = 0; (at = setting.value.find(kWritten, at)) != std::string::npos; at += kMeant.size()) {
    setting.value.replace(at, kWritten.size(), kMeant);
  }
}

void add_environment(io::FileSystem& fs, Variables variables, std::vector<Setting>& settings, NodeConfig& config,
                     Problems& problems) {
  for (std::string& warning : translate_image_variables(fs, variables)) config.warnings.push_back(std::move(warning));
  KafkaEnvironment environment = read_kafka_environment(variables);
  std::move(environment.settings.begin(), environment.settings.end(), std::back_inserter(settings));
  std::move(environment.warnings.begin(), environment.warnings.end(), std::back_inserter(config.warnings));
  problems.add_all(environment.problems);
}

Result<std::vector<Setting>> collect(io::FileSystem& fs, const ConfigSources& sources, NodeConfig& config,
                                     Problems& problems) {
  std::vector<Setting> settings;
  for (const std::string& file : sources.files) {
    TRY(add_file(fs, file, settings));
    TRY(add_optional_file(fs, file, settings, config));
  }
  if (sources.kafka_environment) add_environment(fs, *sources.kafka_environment, settings, config, problems);
  for (const std::string& set : sources.sets) {
    const size_t equals = set.find('=');
    if (equals == std::string::npos)
      return Error{Errc::invalid_config,
                   "--set " + set.substr(0, set.find_first_of(" \n")) + ": write it as key=value"};
    settings.push_back({set.substr(0, equals), set.substr(equals + 1), "--set"});
    if (sources.is_pod_of_operator) listen_on_all_addresses(settings.back());
  }
  if (!sources.data_dir.empty())
    settings.push_back({std::string(properties::kLogDirs.name), sources.data_dir, "--data-dir"});
  if (sources.kafka_environment) {
    const auto host = sources.kafka_environment->find("HOSTNAME");
    problems.add_all(complete_like_kafka(settings, host == sources.kafka_environment->end() ? "" : host->second));
  }
  if (std::optional<std::string> warning = keep_rpc_local_if_alone(settings))
    config.warnings.push_back(std::move(*warning));
  return settings;
}

// Kafka's properties that have no meaning here, from one file or from the command line.
using Ignored = std::map<std::string, std::string>;

Status take(const Setting& setting, NodeConfig& config, Ignored& ignored) {
  Result<properties::Checked> checked = properties::check(setting.name, setting.value);
  if (!checked) return Error{Errc::invalid_config, setting.source + ": " + checked.error().context};
  if (checked->key != nullptr) {
    config.values[checked->name] = std::move(checked->value);
  } else if (!checked->problem.empty()) {
    config.warnings.push_back(setting.source + ": ignored an invalid value: " + checked->problem);
  } else {
    std::string& names = ignored[setting.source.substr(0, setting.source.rfind(':'))];
    names += (names.empty() ? "" : ", ") + setting.name;
    // DescribeConfigs lists some of them, and then shows this value.
    if (const ConfigKey* const idle = find_config_key(metadata::idle_config(), setting.name)) {
      if (auto value = normalize_config(*idle, setting.value)) config.values[setting.name] = std::move(*value);
    }
  }
  return ok();
}

std::string ignored_properties(const std::string& source, const std::string& names) {
  return source + ": ignored properties, which have no effect: " + names;
}

void take_all(const std::vector<Setting>& settings, NodeConfig& config, Problems& problems) {
  Ignored ignored;
  for (const Setting& setting : settings) problems.add(take(setting, config, ignored));
  for (const auto& [source, names] : ignored) {
    config.warnings.push_back(ignored_properties(source, names));
  }
}

Result<metadata::ListenerEndpoint> parse_listener(std::string_view key, const std::string& text) {
  Result<metadata::ListenerEndpoint> listener = metadata::parse_listener(text);
  if (!listener) return Error{Errc::invalid_config, std::string(key) + ": " + listener.error().context};
  return listener;
}

bool is_of_controllers(const NodeConfig& config, const std::string& listener) {
  const std::vector<std::string> names = config_list(config.values, properties::kControllerListenerNames);
  return std::find(names.begin(), names.end(), listener) != names.end();
}

// In a configuration of Kafka's own, controller.quorum.voters names the ports of these listeners. Here brokers reach
// each other at millrace.rpc.listener.
Status take_controller_listener(NodeConfig& config, const metadata::ListenerEndpoint& listener) {
  const auto [own, is_unset] =
      config.values.try_emplace(std::string(properties::kRpcListener.name), host_port(listener.host, listener.port));
  if (!is_unset) {
    config.unopened_port = listener.port;
    config.warnings.push_back("listener " + listener.listener + " is not opened: other brokers connect to " +
                              std::string(properties::kRpcListener.name) + ", " + own->second);
  }
  return ok();
}

Status read_listeners(NodeConfig& config) {
  for (const std::string& item : config_list(config.values, properties::kListeners)) {
    TRY_ASSIGN(const metadata::ListenerEndpoint listener, parse_listener(properties::kListeners.name, item));
    if (is_of_controllers(config, listener.listener)) {
      TRY(take_controller_listener(config, listener));
      continue;
    }
    for (const server::ListenerOptions& other : config.listeners) {
      if (other.name == listener.listener)
        return Error{Errc::invalid_config, "listeners: " + listener.listener + " appears twice"};
    }
    config.listeners.push_back({listener.listener, listening({listener.host, listener.port})});
  }
  if (config.listeners.empty()) return Error{Errc::invalid_config, "listeners: at least one is needed"};
  std::map<std::string, metadata::ListenerEndpoint> advertised;
  for (const std::string& item : config_list(config.values, metadata::kAdvertisedListeners)) {
    TRY_ASSIGN(metadata::ListenerEndpoint listener, parse_listener(metadata::kAdvertisedListeners.name, item));
    if (is_of_controllers(config, listener.listener)) continue;
    advertised[listener.listener] = listener;
  }
  for (const server::ListenerOptions& listener : config.listeners) {
    const auto found = advertised.find(listener.name);
    metadata::ListenerEndpoint told =
        found != advertised.end() ? found->second : metadata::ListenerEndpoint{listener.name, listener.at.host, 0};
    if (metadata::is_any_address(told.host)) {
      if (!told.host.empty() && found != advertised.end()) {
        return Error{Errc::invalid_config, "advertised.listeners: clients cannot connect to " + told.host +
                                               ": write the address that they use, such as " + listener.name +
                                               "://localhost:" + std::to_string(told.port)};
      }
      return Error{
          Errc::invalid_config,
          "listener " + listener.name +
              " accepts connections on all addresses: set advertised.listeners to the address that clients connect to"};
    }
    config.advertised.push_back(std::move(told));
    if (found != advertised.end()) advertised.erase(found);
  }
  if (!advertised.empty())
    return Error{Errc::invalid_config,
                 "advertised.listeners: " + advertised.begin()->first + " is not among listeners"};
  return ok();
}

// ID@HOST:PORT
Status read_voters(NodeConfig& config) {
  const auto refuse = [](const std::string& item, const std::string& why) {
    return Error{Errc::invalid_config, std::string(properties::kQuorumVoters.name) + ": '" + item + "' " + why};
  };
  for (const std::string& item : config_list(config.values, properties::kQuorumVoters)) {
    const size_t at = item.find('@');
    const int32_t id = parse_number<int32_t>(item.substr(0, at)).value_or(-1);
    auto address = at == std::string::npos ? Result<io::Endpoint>(Errc::invalid_config)
                                           : parse_endpoint(std::string_view(item).substr(at + 1));
    if (id < 0 || !address) {
      return refuse(item, "is not ID@HOST:PORT");
    }
    if (address->host.empty() || address->port == 0)
      return refuse(item, "is not an address that other brokers can connect to");
    if (!config.voters.emplace(BrokerId{id}, *address).second) {
      return Error{Errc::invalid_config,
                   std::string(properties::kQuorumVoters.name) + ": duplicate broker id " + std::to_string(id)};
    }
  }
  if (config.voters.size() > 1 && config.voters.size() % 2 == 0) {
    config.warnings.push_back(std::string(properties::kQuorumVoters.name) + " names " +
                              std::to_string(config.voters.size()) +
                              " brokers: an even number tolerates no more failures than one broker less");
  }
  return ok();
}

Status read_rpc(NodeConfig& config) {
  auto listener = parse_endpoint(config_string(config.values, properties::kRpcListener));
  if (!listener)
    return Error{Errc::invalid_config, std::string(properties::kRpcListener.name) + ": " + listener.error().context};
  config.rpc = listening(*std::move(listener));
  TRY(read_voters(config));
  const std::string advertised = config_string(config.values, properties::kRpcAdvertised);
  if (!advertised.empty()) {
    auto told = parse_endpoint(advertised);
    if (!told)
      return Error{Errc::invalid_config, std::string(properties::kRpcAdvertised.name) + ": " + told.error().context};
    config.rpc_advertised = *told;
  } else if (const auto self = config.voters.find(config.id); self != config.voters.end()) {
    const io::Endpoint& listed = self->second;
    const bool is_there = listed.host == config.rpc.host || listed.port == config.unopened_port;
    const bool has_moved = is_there && listed.port != config.rpc.port && config.rpc.port != 0;
    config.rpc_advertised = has_moved ? config.rpc : listed;
    if (has_moved) {
      config.warnings.push_back(std::string(properties::kQuorumVoters.name) + " names " + listed.to_string() +
                                ", but " + std::string(properties::kRpcListener.name) + " is " +
                                config.rpc.to_string() + ": other brokers use the latter");
    }
  } else {
    config.rpc_advertised = {config.rpc.host, 0};
  }
  const bool is_alone = config.voters.empty() || (config.voters.size() == 1 && config.voters.contains(config.id));
  if (metadata::is_any_address(config.rpc_advertised.host) && !is_alone) {
    return Error{Errc::invalid_config,
                 std::string(properties::kRpcListener.name) + " accepts connections on all addresses: set " +
                     std::string(properties::kRpcAdvertised.name) + " to the address that other brokers connect to"};
  }
  if (config.voters.empty()) config.voters[config.id] = config.rpc_advertised;
  return ok();
}

Result<std::vector<security::ListenerProtocol>> listener_protocols(const NodeConfig& config) {
  std::map<std::string, security::ListenerProtocol> all;
  for (const char* same : {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}) all[same].protocol = same;
  for (const std::string& name : config_list(config.values, properties::kControllerListenerNames)) {
    all.try_emplace(name, security::ListenerProtocol{.protocol = "PLAINTEXT"}).first->second.is_of_controllers = true;
  }
  for (const std::string& item : config_list(config.values, properties::kListenerProtocols)) {
    const size_t colon = item.find(':');
    if (colon == std::string::npos)
      return Error{Errc::invalid_config, "listener.security.protocol.map: '" + item + "' is not NAME:PROTOCOL"};
    all[item.substr(0, colon)].protocol = item.substr(colon + 1);
  }
  for (const server::ListenerOptions& listener : config.listeners) {
    const auto found = all.find(listener.name);
    if (found == all.end()) {
      return Error{Errc::invalid_config, "listener " + listener.name + " has no protocol: add " + listener.name +
                                             ":PLAINTEXT or another one to listener.security.protocol.map"};
    }
    found->second.is_opened = true;
    found->second.port = listener.at.port;
  }
  std::vector<security::ListenerProtocol> result;
  for (auto& [name, listener] : all) result.emplace_back(std::move(listener)).name = name;
  return result;
}

Status read_security(NodeConfig& config) {
  TRY_ASSIGN(const std::vector<security::ListenerProtocol> listeners, listener_protocols(config));
  TRY_ASSIGN(config.security, security::read_settings(config.values, listeners));
  std::erase_if(config.values, [](const auto& one) { return security::is_secret(security::general_name(one.first)); });
  config.warnings.insert(config.warnings.end(), config.security.warnings.begin(), config.security.warnings.end());
  const bool is_local =
      config.rpc.host == "localhost" || config.rpc.host == "::1" || config.rpc.host.starts_with("127.");
  if (config.security.protects_clients() && config.security.rpc_mode != security::RpcTls::require && !is_local) {
    config.warnings.push_back("every program that reaches " + config.rpc.to_string() +
                              " has full control of the cluster, without a login: set millrace.rpc.tls.mode");
  }
  return ok();
}

Status read_object_store(NodeConfig& config) {
  TRY_ASSIGN(config.object_store, objects::read_settings(config.values));
  if (!config.object_store && config.values.contains(objects::kBucket.name)) {
    config.warnings.push_back(std::string(objects::kBucket.name) + " has no effect, because " +
                              std::string(objects::kEnable.name) + " is false");
  }
  return ok();
}

Status read_schemas(NodeConfig& config) {
  const std::string address = config_string(config.values, metadata::kSchemasListener);
  if (address.empty()) return ok();
  const Result<io::Endpoint> at = parse_endpoint(address);
  if (!at) return Error{Errc::invalid_config, std::string(metadata::kSchemasListener.name) + ": " + at.error().context};
  config.schemas = listening(*at);
  const std::string wanted = config_string(config.values, metadata::kSchemasSecurityListener);
  int best = 0;
  for (const server::ListenerOptions& listener : config.listeners) {
    int rank = equal_ignoring_case(listener.name, wanted) ? 1 : 0;
    for (const security::ListenerSettings& one : config.security.listeners) {
      if (wanted.empty() && one.name == listener.name) rank = one.mechanisms.empty() ? 1 : 2;
    }
    if (rank > best) config.schemas_security = listener.name;
    best = std::max(best, rank);
  }
  if (wanted.empty() || best > 0) return ok();
  return Error{Errc::invalid_config,
               std::string(metadata::kSchemasSecurityListener.name) + ": listeners has no listener named " + wanted};
}

Status read_all(io::FileSystem& fs, const ConfigSources& sources, NodeConfig& config) {
  Problems problems;
  TRY_ASSIGN(const std::vector<Setting> settings, collect(fs, sources, config, problems));
  take_all(settings, config, problems);
  TRY(problems.outcome());
  config.id = BrokerId(static_cast<int32_t>(config_int(config.values, properties::kNodeId)));
  config.data_dir = config_string(config.values, properties::kLogDirs);
  if (config.data_dir.empty() || config.data_dir.find(',') != std::string::npos) {
    problems.add("log.dirs: '" + config.data_dir + "' must be exactly one directory");
  }
  problems.add(read_listeners(config));
  const auto http = parse_endpoint(config_string(config.values, properties::kHttpListener));
  if (http) {
    config.http = listening(*http);
  } else {
    problems.add(std::string(properties::kHttpListener.name) + ": " + http.error().context);
  }
  problems.add(read_rpc(config));
  problems.add(read_object_store(config));
  TRY(problems.outcome());
  TRY(read_security(config));
  TRY(read_schemas(config));
  config.cluster_id = config_string(config.values, properties::kClusterId);
  config.rack = config_string(config.values, metadata::kRack);
  return ok();
}

}  // namespace

io::Endpoint listening(io::Endpoint at) {
  if (at.host.empty()) at.host = "::";
  return at;
}

Result<io::Endpoint> parse_endpoint(std::string_view text) {
  TRY_ASSIGN(metadata::ListenerEndpoint parsed, metadata::parse_address(text));
  return io::Endpoint{std::move(parsed.host), parsed.port};
}

Result<NodeConfig> read_node_config(io::FileSystem& fs, const ConfigSources& sources) {
  NodeConfig config;
  Status read = read_all(fs, sources, config);
  if (read) return config;
  // An ignored variable is often the reason why a setting is missing.
  for (const std::string& warning : config.warnings) read.error().context += "\nwarning: " + warning;
  return std::move(read).error();
}

}  // namespace millrace::app
