#pragma once

#include <string_view>
#include <vector>

#include "broker/base/config_table.h"
#include "broker/base/result.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Listeners that an admin adds to a running broker, by setting `listeners` for that broker. The listeners of the
// broker's start are in its registration, and change only with a restart. In all functions `own` has the properties
// that were set for this one broker. The protocols of added listeners come only from `own`, because the controller does
// not know the broker's file. Pure functions.

inline constexpr int16_t kAddedListenersLevel = 3;  // of millrace.version

// The keys are in properties/process_config.h.
inline constexpr std::string_view kListenersName = "listeners";
inline constexpr std::string_view kListenerProtocolsName = "listener.security.protocol.map";
inline constexpr std::string_view kControllerListenersName = "controller.listener.names";

// Returns the addresses on which the broker opens added listeners.
std::vector<ListenerEndpoint> added_listeners(const BrokerImage& broker, const ConfigValues& own);

// Returns their addresses for clients: from advertised.listeners, or else from `listeners`. A listener on all addresses
// has the host of the broker's first listener.
std::vector<ListenerEndpoint> advertised_added_listeners(const BrokerImage& broker, const ConfigValues& own);

// Checks new values of `listeners` and of the protocols. `file` has the controller's static properties, for the names
// of controller listeners. Error: invalid_config.
Status check_added_listeners(const BrokerImage& broker, const ConfigValues& own, const ConfigValues& file);

// Returns `own` for a new process of the broker, which has started with the listeners `started`. That process knows its
// own addresses, so only those of added listeners stay advertised. A listener that the admin has removed from the
// broker's file leaves `listeners`, where it would count as added.
ConfigValues after_restart(const BrokerImage& before, const std::vector<ListenerEndpoint>& started, ConfigValues own);

// Returns `own` without all addresses, which the next broker with this id must not inherit.
ConfigValues without_listeners(ConfigValues own);

}  // namespace millrace::metadata
