#include "broker/app/config/single_node.h"

#include <algorithm>
#include <string_view>

#include "broker/base/strings.h"
#include "broker/properties/process_config.h"
#include "broker/properties/properties.h"
#include "broker/security/security_config.h"

namespace millrace::app {
namespace {

constexpr std::string_view kBetweenBrokersProtocol = "security.inter.broker.protocol";

std::string last_value(const std::vector<Setting>& settings, std::string_view name, std::string_view fallback = {}) {
  const auto found = std::find_if(settings.rbegin(), settings.rend(),
                                  [&](const Setting& setting) { return properties::newer_name(setting.name) == name; });
  return std::string(found == settings.rend() ? fallback : found->value);
}

bool is_single_node(const std::vector<Setting>& settings) {
  const std::vector<std::string> voters = split_list(last_value(settings, properties::kQuorumVoters.name));
  const std::string self = last_value(settings, properties::kNodeId.name, properties::kNodeId.fallback) + "@";
  return voters.empty() || (voters.size() == 1 && voters.front().starts_with(self));
}

bool has_prefix(const std::vector<Setting>& settings, const std::string& prefix) {
  return std::any_of(settings.begin(), settings.end(),
                     [&](const Setting& one) { return one.name.starts_with(prefix); });
}

// Whether an item NAME:PROTOCOL of listener.security.protocol.map protects the controllers in a way that brokers lack.
bool is_unsupported(const std::vector<Setting>& settings, const std::string& item) {
  const std::string name = item.substr(0, item.find(':'));
  const std::vector<std::string> names = split_list(last_value(settings, properties::kControllerListenerNames.name));
  if (std::find(names.begin(), names.end(), name) == names.end()) return false;
  return item.find(":SASL_") != std::string::npos ||
         (item.ends_with(":SSL") &&
          !has_prefix(settings, std::string(security::kListenerPrefix) + to_lower(name) + ".ssl.truststore."));
}

}  // namespace

std::optional<std::string> keep_rpc_local_if_alone(std::vector<Setting>& settings) {
  if (!is_single_node(settings) || has_prefix(settings, "millrace.rpc.tls.") ||
      has_prefix(settings, "millrace.rpc.ssl.")) {
    return std::nullopt;
  }
  bool is_needed = last_value(settings, kBetweenBrokersProtocol, "PLAINTEXT") != "PLAINTEXT";
  std::string protocols;
  for (const std::string& item : split_list(last_value(settings, properties::kListenerProtocols.name))) {
    const bool is_replaced = is_unsupported(settings, item);
    protocols.append(protocols.empty() ? "" : ",")
        .append(is_replaced ? item.substr(0, item.find(':')) + ":PLAINTEXT" : item);
    is_needed = is_needed || is_replaced;
  }
  if (!is_needed) return std::nullopt;
  const auto is_opened_to_others = [](const Setting& one) {
    return one.name == properties::kRpcListener.name && one.source != "default" && !one.value.starts_with("127.0.0.1:");
  };
  if (std::any_of(settings.begin(), settings.end(), is_opened_to_others)) return std::nullopt;  // so it is refused

  const std::vector<std::string> voters = split_list(last_value(settings, properties::kQuorumVoters.name));
  const std::string own = last_value(settings, properties::kRpcListener.name);
  const std::string wanted = !own.empty()     ? own
                             : voters.empty() ? std::string(properties::kRpcListener.fallback)
                                              : voters.front();
  const std::string local = "127.0.0.1" + wanted.substr(std::min(wanted.rfind(':'), wanted.size()));
  std::erase_if(settings, [](const Setting& setting) {
    return setting.name == kBetweenBrokersProtocol || setting.name == properties::kQuorumVoters.name ||
           setting.name == properties::kRpcAdvertised.name;
  });
  settings.push_back({std::string(properties::kRpcListener.name), local, "default"});
  if (!protocols.empty()) settings.push_back({std::string(properties::kListenerProtocols.name), protocols, "default"});
  return "a single node has no traffic between brokers, so the settings that protect it are ignored, and the port for "
         "brokers is open only at " +
         local + ". Set millrace.rpc.tls.mode before you add brokers";
}

}  // namespace millrace::app
