#include "cli/local/local_consoles.h"

#include <ostream>

#include "cli/console/console.h"

namespace millrace::cli {

namespace {

Result<std::unique_ptr<Console>> start_local_console(World& world, ClusterCommand command, uint16_t port) {
  ConsoleOptions options;
  options.web.address.port = port;
  TRY_ASSIGN(options.target, find_target(world, command));
  if (command.data_dir == kDefaultDataDir && command.cluster_name.empty()) command.data_dir.reset();
  options.where = where_of(command);
  options.place = place_of(command);
  return Console::start(world, std::move(options));
}

}  // namespace

std::vector<std::shared_ptr<Console>> start_local_consoles(World& world, const LocalCommand& line, kube::Client& kube) {
  std::vector<std::shared_ptr<Console>> consoles;
  if (!line.has_console) return consoles;
  const std::vector<kube::Object> clusters = kube.list("KafkaCluster", "", {}).value_or({});
  for (const kube::Object& cluster : clusters) {
    ClusterCommand command;
    command.data_dir = line.data_dir;
    if (clusters.size() > 1) {
      command.name_space = cluster.name_space();
      command.cluster_name = cluster.name();
    }
    auto started = start_local_console(world, command, consoles.empty() ? line.console_port : 0);
    world.out << "\nThe console of " << cluster.name();
    if (started) {
      world.out << " is at " << (*started)->link() << std::endl;
      consoles.emplace_back(*std::move(started));
    } else {
      world.out << " has not started: " << started.error().context << "\nTo start it, run `millrace console"
                << where_of(command) << "`." << std::endl;
    }
  }
  return consoles;
}

}  // namespace millrace::cli
