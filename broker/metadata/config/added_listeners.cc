#include "broker/metadata/config/added_listeners.h"

#include <algorithm>
#include <string>

#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/image/client_quotas.h"
#include "broker/metadata/image/listener.h"

namespace millrace::metadata {
namespace {

constexpr size_t kListenersMax = 32;  // of one broker
constexpr std::string_view kPlaintext = "PLAINTEXT";

std::vector<std::string> items_of(const ConfigValues& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? std::vector<std::string>() : split_list(found->second);
}

// Leaves out malformed items, which the controller refuses.
std::vector<ListenerEndpoint> listeners_in(const ConfigValues& values, std::string_view name) {
  std::vector<ListenerEndpoint> listeners;
  for (const std::string& item : items_of(values, name)) {
    if (Result<ListenerEndpoint> listener = parse_listener(item)) listeners.push_back(std::move(*listener));
  }
  return listeners;
}

Error bad_listeners(const std::string& why) {
  return Error{Errc::invalid_config, std::string(kListenersName) + ": " + why};
}

// As in the broker's file, the last entry of a name counts. Empty: the name has no entry.
std::string protocol_of(const std::string& name, const ConfigValues& own) {
  const bool is_protocol = name == kPlaintext || name == "SSL" || name == "SASL_PLAINTEXT" || name == "SASL_SSL";
  std::string protocol = is_protocol ? name : std::string();
  for (const std::string& item : items_of(own, kListenerProtocolsName)) {
    if (item.starts_with(name + ":")) protocol = item.substr(name.size() + 1);
  }
  return protocol;
}

Error unsupported_protocol(const std::string& name, const std::string& protocol) {
  return bad_listeners("protocol " + protocol + " of " + name + " needs the broker's file and a restart");
}

Status check_added(const ListenerEndpoint& listener, const ConfigValues& own) {
  const std::string& name = listener.listener;
  if (listener.port == 0) return bad_listeners(name + " needs a port other than 0");
  // The broker binds on a thread that serves clients, which must not wait for a name server.
  if (!listener.host.empty() && listener.host != "localhost" && !canonical_ip(listener.host)) {
    return bad_listeners("the host of " + name + " must be empty, localhost or an IP address. Put a name for clients " +
                         "into " + std::string(kAdvertisedListeners.name));
  }
  const std::string protocol = protocol_of(name, own);
  if (protocol.empty()) {
    return bad_listeners(name + " has no protocol: set " + std::string(kListenerProtocolsName) + " to " + name +
                         ":PLAINTEXT for this broker");
  }
  return protocol == kPlaintext ? ok() : unsupported_protocol(name, protocol);
}

// Keeps the items of a list of listeners for whose name `stays` is true. Removes the property if none stays.
template <class Predicate>
void keep_listeners(ConfigValues& own, std::string_view property, Predicate stays) {
  std::string kept;
  for (const std::string& item : items_of(own, property)) {
    const Result<ListenerEndpoint> listener = parse_listener(item);
    if (listener && stays(listener->listener)) kept += (kept.empty() ? "" : ",") + item;
  }
  own.erase(std::string(property));
  if (!kept.empty()) own.emplace(property, std::move(kept));
}

}  // namespace

std::vector<ListenerEndpoint> added_listeners(const BrokerImage& broker, const ConfigValues& own) {
  std::vector<ListenerEndpoint> added = listeners_in(own, kListenersName);
  std::erase_if(added, [&](const ListenerEndpoint& each) {
    return find_listener(broker.listeners, each.listener) != nullptr || !check_added(each, own);
  });
  return added;
}

std::vector<ListenerEndpoint> advertised_added_listeners(const BrokerImage& broker, const ConfigValues& own) {
  const std::vector<ListenerEndpoint> told = listeners_in(own, kAdvertisedListeners.name);
  std::vector<ListenerEndpoint> added = added_listeners(broker, own);
  for (ListenerEndpoint& listener : added) {
    if (const ListenerEndpoint* address = find_listener(told, listener.listener)) listener = *address;
    if (is_any_address(listener.host) && !broker.listeners.empty()) listener.host = broker.listeners.front().host;
  }
  return added;
}

Status check_added_listeners(const BrokerImage& broker, const ConfigValues& own, const ConfigValues& file) {
  for (const std::string& item : items_of(own, kListenerProtocolsName)) {
    if (item.find(':') != std::string::npos) continue;
    return Error{Errc::invalid_config, std::string(kListenerProtocolsName) + ": '" + item + "' is not NAME:PROTOCOL"};
  }
  const std::vector<std::string> items = items_of(own, kListenersName);
  if (items.size() > kListenersMax) return bad_listeners("a broker has at most " + std::to_string(kListenersMax));
  const std::vector<std::string> of_controllers = items_of(file, kControllerListenersName);
  std::vector<ListenerEndpoint> all;
  for (const std::string& item : items) {
    const Result<ListenerEndpoint> listener = parse_listener(item);
    if (!listener) return bad_listeners(listener.error().context);
    const std::string& name = listener->listener;
    for (const ListenerEndpoint& other : all) {
      if (other.listener == name) return bad_listeners(name + " appears twice");
      if (other.port == listener->port && other.port != 0) {
        return bad_listeners(other.listener + " and " + name + " have the same port");
      }
    }
    all.push_back(*listener);
    if (std::find(of_controllers.begin(), of_controllers.end(), name) != of_controllers.end()) continue;
    if (find_listener(broker.listeners, name) == nullptr) TRY(check_added(*listener, own));
  }
  for (const ListenerEndpoint& started : broker.listeners) {
    if (own.contains(kListenersName) && find_listener(all, started.listener) == nullptr) {
      return bad_listeners(started.listener + " is missing. The broker has started with that listener, so only a " +
                           "restart removes it");
    }
    const std::string protocol = protocol_of(started.listener, own);
    // The files of all brokers mostly have the same protocols.
    const bool is_as_started = protocol == kPlaintext || protocol == protocol_of(started.listener, file);
    if (!protocol.empty() && !is_as_started) return unsupported_protocol(started.listener, protocol);
  }
  return ok();
}

ConfigValues after_restart(const BrokerImage& before, const std::vector<ListenerEndpoint>& started, ConfigValues own) {
  keep_listeners(own, kListenersName, [&](const std::string& name) {
    return find_listener(before.listeners, name) == nullptr || find_listener(started, name) != nullptr;
  });
  const std::vector<ListenerEndpoint> added = added_listeners({.listeners = started}, own);
  keep_listeners(own, kAdvertisedListeners.name,
                 [&](const std::string& name) { return find_listener(added, name) != nullptr; });
  return own;
}

ConfigValues without_listeners(ConfigValues own) {
  for (const std::string_view name : {kListenersName, kListenerProtocolsName, kAdvertisedListeners.name}) {
    own.erase(std::string(name));
  }
  return own;
}

}  // namespace millrace::metadata
