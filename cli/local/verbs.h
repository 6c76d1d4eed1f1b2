#pragma once

#include <cstdint>
#include <string>

#include "cli/base/options.h"
#include "cli/base/world.h"
#include "operator/app/signals.h"

// Verbs that run a cluster as processes on this machine.
namespace millrace::cli {

// One of these verbs, as the command line chose it.
struct LocalCommand {
  std::string data_dir = kDefaultDataDir;
  std::string path;  // -f
  std::string kafka_home;
  Output output = Output::table;
  bool detach = false;
  bool is_background = false;  // the background process of --detach
  bool has_console = true;
  uint16_t console_port = 0;  // 0: not given
  bool purge = false;
  // Returns the exit code. Null if the command line chose a verb of another group.
  int (*run)(World&, const LocalCommand&, app::Signals&) = nullptr;
};

void add_local_verbs(CLI::App& app, LocalCommand& command);

// Each returns the exit code.
int local_up(World& world, const LocalCommand& line, app::Signals& signals);
int local_status(World& world, const LocalCommand& line);
int local_down(World& world, const LocalCommand& line, app::Signals& signals);

}  // namespace millrace::cli
