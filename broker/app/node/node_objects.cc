#include "broker/app/node/node_objects.h"

#include <cstdlib>

#include "broker/objects/s3/s3_store.h"

namespace millrace::app {

Result<std::unique_ptr<NodeObjects>> NodeObjects::open(const NodeConfig& config, io::FileSystem& fs, const Clock& clock,
                                                       io::Random& random, io::EventLoop& loop) {
  const auto environment = [](const char* name) {
    const char* const value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  const objects::Settings& settings = config.object_store.value();
  auto made = std::make_unique<NodeObjects>();
  TRY_ASSIGN(made->store_, objects::open_s3_store({.settings = settings,
                                                   .environment = environment,
                                                   .fs = &fs,
                                                   .clock = &clock,
                                                   .random = &random,
                                                   .metrics = &made->metrics_}));
  made->check_.emplace(*made->store_, loop, random, "broker-" + std::to_string(config.id.value()),
                       settings.check_interval);
  return made;
}

}  // namespace millrace::app
