#pragma once

#include <chrono>
#include <string>

#include "cli/objects/object_command.h"

namespace millrace::cli {

struct ConnectorCall;

// A verb of `connector`, as the command line chose it.
struct ConnectorCommand {
  ObjectCommand objects;  // the cluster, the resource's name, the file and the output format
  std::string state;      // for spec.state; "": a restart
  Duration timeout = std::chrono::minutes(2);
  bool skips_wait = false;
  bool resets = false;
  bool dry_run = false;
  bool is_forced = false;
  bool lists_all = false;
  // Returns the exit code, or an error with a complete message. Null if the command line chose a verb of another group.
  Result<int> (*run)(const ConnectorCall&) = nullptr;
};

void add_connector_verbs(CLI::App& app, ConnectorCommand& command);
int run(World& world, const ConnectorCommand& command);

}  // namespace millrace::cli
