#pragma once

#include "cli/base/cluster_command.h"

namespace millrace::cli {

// The verb `mirror`, which copies the topics of another cluster with their offsets.
void add_mirror_verbs(CLI::App& app, ClusterCommand& command);

}  // namespace millrace::cli
