#pragma once

#include "cli/base/cluster_command.h"

// Verbs that administer a cluster: replicas, transactions, the quorum and backups.
namespace millrace::cli {

void add_reassign_verbs(CLI::App& app, ClusterCommand& command);
void add_transaction_verbs(CLI::App& app, ClusterCommand& command);
void add_cluster_verbs(CLI::App& app, ClusterCommand& command);
void add_health_verb(CLI::App& cluster, ClusterCommand& command);  // part of add_cluster_verbs()
void add_backup_verbs(CLI::App& app, ClusterCommand& command);     // also `restore`

}  // namespace millrace::cli
