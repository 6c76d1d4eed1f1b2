#include "broker/app/config/kafka_defaults.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/image/listener.h"
#include "broker/properties/process_config.h"
#include "broker/properties/properties.h"

namespace millrace::app {
namespace {

constexpr std::string_view kRoles = "process.roles", kBootstrap = "controller.quorum.bootstrap.servers",
                           kBetweenBrokers = "inter.broker.listener.name";
constexpr std::string_view kDataDirectory = "/var/lib/kafka/data";
// Apache Kafka's image has a fixed id, too. Brokers that name each other thus form a cluster without CLUSTER_ID.
constexpr std::string_view kClusterIdOfSeveral = "millrace-containers-0A";

class Completion {
 public:
  Completion(std::vector<Setting>& settings, const std::string& host) : settings_(settings), host_(host) {}

  std::vector<std::string> run() {
    check_roles();
    check_bootstrap_servers();
    add(properties::kLogDirs.name, std::string(kDataDirectory));
    complete_controller_listener();
    complete_listeners();
    complete_rpc();
    if (list(properties::kQuorumVoters.name).size() > 1) {
      add(properties::kClusterId.name, std::string(kClusterIdOfSeveral));
    }
    for (const std::string_view obeyed : {kRoles, kBootstrap, kBetweenBrokers}) {
      std::erase_if(settings_, [&](const Setting& setting) { return setting.name == obeyed; });
    }
    return std::move(problems_);
  }

 private:
  const Setting* find(std::string_view name) const {
    const auto found = std::find_if(settings_.rbegin(), settings_.rend(), [&](const Setting& setting) {
      return properties::newer_name(setting.name) == name;
    });
    return found == settings_.rend() ? nullptr : &*found;
  }
  std::vector<std::string> list(std::string_view name) const {
    const Setting* const setting = find(name);
    return setting == nullptr ? std::vector<std::string>() : split_list(setting->value);
  }
  void add(std::string_view name, std::string value) {
    if (find(name) == nullptr) settings_.push_back({std::string(name), std::move(value), "default"});
  }
  void set(std::string_view name, std::string value) {
    settings_.push_back({std::string(name), std::move(value), find(name)->source});
  }
  void refuse(const Setting& setting, const std::string& why) { problems_.push_back(setting.source + ": " + why); }

  std::string node_id() const {
    const Setting* const id = find(properties::kNodeId.name);
    return id == nullptr ? std::string(properties::kNodeId.fallback) : id->value;
  }
  const std::string* own_voter(const std::vector<std::string>& voters) const {
    const std::string begin = node_id() + "@";
    const auto own =
        std::find_if(voters.begin(), voters.end(), [&](const auto& one) { return one.starts_with(begin); });
    return own == voters.end() ? nullptr : &*own;
  }
  bool is_of_controllers(const std::string& listener) const {
    const std::vector<std::string> names = list(properties::kControllerListenerNames.name);
    return std::find(names.begin(), names.end(), listener) != names.end();
  }

  void check_roles() {
    const Setting* const roles = find(kRoles);
    if (roles == nullptr) return;
    const std::vector<std::string> names = split_list(roles->value);
    for (const std::string& name : names) {
      if (name == "broker" || name == "controller") continue;
      return refuse(*roles, "'" + name + "' is not a role: set broker,controller");
    }
    const auto has = [&](std::string_view role) { return std::find(names.begin(), names.end(), role) != names.end(); };
    if (has("controller") && !has("broker")) {
      return refuse(*roles,
                    "a node cannot be a controller only, because brokers are controllers, too: remove this node, and "
                    "name the brokers in controller.quorum.voters");
    }
    const std::vector<std::string> voters = list(properties::kQuorumVoters.name);
    if (has("controller") && !voters.empty() && own_voter(voters) == nullptr) {
      const Setting& setting = *find(properties::kQuorumVoters.name);
      refuse(setting, "'" + setting.value + "' does not name this node, whose node.id is " + node_id() +
                          ": correct one of them");
    }
  }

  // The list has no ids, so it tells only a single node all that it needs.
  void check_bootstrap_servers() {
    const Setting* const servers = find(kBootstrap);
    if (servers == nullptr || find(properties::kQuorumVoters.name) != nullptr) return;
    const std::vector<std::string> addresses = split_list(servers->value);
    const bool is_alone = std::all_of(addresses.begin(), addresses.end(), [&](const std::string& address) {
      const auto parsed = metadata::parse_address(address);
      return parsed && is_this_container(parsed->host);
    });
    if (is_alone) return;
    refuse(*servers, "the addresses lack ids: set controller.quorum.voters instead, to ID@HOST:PORT of each broker");
  }
  bool is_this_container(const std::string& host) const {
    if (host == "localhost" || host == "127.0.0.1" || host == "::1" || host == host_ || metadata::is_any_address(host))
      return true;
    for (const std::string_view key : {properties::kListeners.name, metadata::kAdvertisedListeners.name}) {
      for (const std::string& item : list(key)) {
        const auto listener = metadata::parse_listener(item);
        if (listener && listener->host == host) return true;
      }
    }
    return false;
  }

  // Without controller.listener.names, the port in the list of voters tells which listener is for controllers.
  void complete_controller_listener() {
    const std::vector<std::string> voters = list(properties::kQuorumVoters.name);
    const std::vector<std::string> listeners = list(properties::kListeners.name);
    const std::string* const own = own_voter(voters);
    if (own == nullptr || listeners.size() < 2) return;
    for (const std::string& item : listeners) {
      const auto listener = metadata::parse_listener(item);
      if (!listener || !own->ends_with(":" + std::to_string(listener->port))) continue;
      return add(properties::kControllerListenerNames.name, listener->listener);
    }
  }

  void complete_listeners() {
    const bool has_listeners = find(properties::kListeners.name) != nullptr;
    if (find(metadata::kAdvertisedListeners.name) != nullptr) {
      if (!has_listeners) add(properties::kListeners.name, on_all_addresses(metadata::kAdvertisedListeners.name));
      set(metadata::kAdvertisedListeners.name, with_own_host(metadata::kAdvertisedListeners.name));
    } else if (has_listeners) {
      add(metadata::kAdvertisedListeners.name, with_own_host(properties::kListeners.name));
    } else {
      add(properties::kListeners.name, "PLAINTEXT://:9092");
      add(metadata::kAdvertisedListeners.name, "PLAINTEXT://localhost:9092");
    }
  }
  // The listeners in the list `key`, without their hosts.
  std::string on_all_addresses(std::string_view key) const {
    std::string result;
    for (const std::string& item : list(key)) {
      const auto listener = metadata::parse_listener(item);
      if (listener) append(result, listener->listener + "://:" + std::to_string(listener->port));
    }
    return result;
  }
  // The list `key` with this container's name for each listener that has no host.
  std::string with_own_host(std::string_view key) const {
    constexpr std::string_view kNoHost = "://:";
    std::string result;
    for (std::string item : list(key)) {
      const size_t at = item.find(kNoHost);
      if (at != std::string::npos) item.replace(at, kNoHost.size(), "://" + host_ + ":");
      append(result, item);
    }
    return result;
  }
  static void append(std::string& list, const std::string& item) { list += (list.empty() ? "" : ",") + item; }

  // Other brokers connect to the listener for controllers, which a node without a vote lacks.
  void complete_rpc() {
    const std::vector<std::string> voters = list(properties::kQuorumVoters.name);
    const std::vector<std::string> listeners = list(properties::kListeners.name);
    const bool has_listener = std::any_of(listeners.begin(), listeners.end(), [&](const std::string& item) {
      return is_of_controllers(item.substr(0, item.find(':')));
    });
    if (voters.empty() || has_listener || find(properties::kRpcListener.name) != nullptr) return;
    const std::string* const own = own_voter(voters);
    const std::string_view at = own == nullptr ? properties::kRpcListener.fallback : std::string_view(*own);
    const size_t colon = at.rfind(':');
    if (colon == std::string_view::npos) return;  // the check of the voters reports it
    const std::string port(at.substr(colon + 1));
    add(properties::kRpcListener.name, ":" + port);
    if (own == nullptr) add(properties::kRpcAdvertised.name, host_ + ":" + port);
  }

  std::vector<Setting>& settings_;
  const std::string& host_;
  std::vector<std::string> problems_;
};

}  // namespace

std::vector<std::string> complete_like_kafka(std::vector<Setting>& settings, const std::string& host) {
  return Completion(settings, host).run();
}

}  // namespace millrace::app
