#include "broker/app/node/live_listeners.h"

#include <algorithm>
#include <utility>

#include "broker/app/logger.h"
#include "broker/metadata/config/added_listeners.h"
#include "broker/metadata/image/listener.h"
#include "broker/properties/process_config.h"

namespace millrace::app {
namespace {

// The controller cannot refuse such a value, because it knows only the advertised addresses.
void warn_of_moved_listeners(const ConfigValues& own, const NodeConfig& config) {
  const auto value = own.find(metadata::kListenersName);
  if (value == own.end()) return;
  for (const std::string& item : split_list(value->second)) {
    const Result<metadata::ListenerEndpoint> wanted = metadata::parse_listener(item);
    for (const server::ListenerOptions& started : config.listeners) {
      if (!wanted || wanted->listener != started.name) continue;
      if (listening({wanted->host, wanted->port}) == started.at) continue;
      kLog.warn("a listener of the broker's start keeps its address; change the broker's file and restart the broker",
                {{"listener", started.name}, {"at", started.at.to_string()}});
    }
  }
}

}  // namespace

void LiveListeners::apply(const metadata::ClusterImage& image, const NodeConfig& config, server::Server& to) {
  const metadata::BrokerImage* const self = image.find_broker(config.id);
  if (self == nullptr) return;
  ConfigValues own;
  if (const auto all = image.broker_config.find(config.id); all != image.broker_config.end()) {
    for (const std::string_view name : {metadata::kListenersName, metadata::kListenerProtocolsName}) {
      if (const auto found = all->second.find(name); found != all->second.end()) own.insert(*found);
    }
  }
  if (own == applied_) return;
  applied_ = std::move(own);
  warn_of_moved_listeners(applied_, config);
  std::vector<server::ListenerOptions> wanted;
  const std::vector<std::string> of_controllers = config_list(config.values, properties::kControllerListenerNames);
  for (const metadata::ListenerEndpoint& added : metadata::added_listeners(*self, applied_)) {
    if (std::find(of_controllers.begin(), of_controllers.end(), added.listener) != of_controllers.end()) continue;
    wanted.push_back({added.listener, listening({added.host, added.port})});
  }
  if (!wanted.empty() && config.security.listeners.size() == config.listeners.size()) {
    kLog.error("added listeners stay closed: they are PLAINTEXT, and all listeners of the broker's file are protected");
    wanted.clear();
  }
  to.set_added_listeners(std::move(wanted));
}

}  // namespace millrace::app
