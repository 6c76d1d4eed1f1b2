#pragma once

#include "cli/base/cluster_command.h"

namespace millrace::cli {

// The verb `topic trim`.
void add_trim_verb(CLI::App& topic, ClusterCommand& command);

}  // namespace millrace::cli
