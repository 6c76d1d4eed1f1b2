#pragma once

#include "cli/base/cluster_command.h"

namespace millrace::cli {

void add_mirror_check_verb(CLI::App& mirror, ClusterCommand& command);

}  // namespace millrace::cli
