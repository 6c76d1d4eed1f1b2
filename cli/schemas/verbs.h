#pragma once

#include "cli/base/cluster_command.h"

namespace millrace::cli {

// The verb `schema`, which works with the built-in schema registry or with another one.
void add_schema_verbs(CLI::App& app, ClusterCommand& command);

}  // namespace millrace::cli
