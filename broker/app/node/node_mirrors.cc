#include "broker/app/node/node_mirrors.h"

#include "broker/client_settings/source_logins.h"
#include "broker/properties/process_config.h"

namespace millrace::app {

NodeMirrors::NodeMirrors(const NodeConfig& config, io::FileSystem& fs, Clock& clock)
    : logins_(std::make_unique<client_settings::SourceLogins>(
          client_settings::Process{.fs = &fs, .clock = &clock},
          config_string(config.values, properties::kMirrorTokenDirectory))) {}

NodeMirrors::~NodeMirrors() { stop(); }

Status NodeMirrors::use_settings(const ConfigValues& settings, bool is_tenant,
                                 kafka_client::Transport& transport) const {
  return logins_->use_settings(settings, is_tenant, transport);
}

void NodeMirrors::stop() { logins_->stop(); }

}  // namespace millrace::app
