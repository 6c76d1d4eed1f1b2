#pragma once

#include <iosfwd>
#include <variant>

#include "cli/base/cluster_command.h"
#include "cli/connectors/verbs.h"
#include "cli/local/verbs.h"
#include "cli/objects/object_command.h"

namespace millrace::cli {

// The chosen verb and its options. Exactly one of the members has a `run`.
struct CommandLine {
  LocalCommand local;
  ObjectCommand objects;
  ConnectorCommand connectors;
  ClusterCommand cluster;
};

// The parsed command line; or the exit code, after help or an error has been printed.
std::variant<CommandLine, int> parse_command_line(int argc, const char* const* argv, std::ostream& out,
                                                  std::ostream& err);

}  // namespace millrace::cli
