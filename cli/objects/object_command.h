#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/base/options.h"
#include "cli/base/world.h"
#include "operator/app/server.h"
#include "operator/app/signals.h"

namespace millrace::cli {

// A verb for Millrace's custom resources, as the command line chose it.
struct ObjectCommand {
  std::string program = "millrace";  // as users call it
  std::string data_dir = kDefaultDataDir;
  bool is_on_kubernetes = false;  // if false: the local cluster
  app::ServerChoice server;
  std::string name_space = "default";
  bool is_name_space_given = false;    // if false, the namespace of the kubeconfig's context applies on Kubernetes
  bool has_all_name_spaces = false;    // -A of get
  std::string path;                    // -f
  std::vector<std::string> paths;      // -f of convert; "-": standard input
  std::string target_cluster;          // --cluster of convert
  std::string target_connect;          // --connect of convert
  std::string kind;                    // get, describe, delete, why
  std::string name;                    // describe, delete, why, slow, plan
  std::vector<std::string> addresses;  // --http of slow
  size_t limit = 20;                   // slow, plan
  std::optional<int32_t> replicas;     // plan
  Output output = Output::table;
  // Returns the exit code. Null if the command line chose a verb of another group.
  int (*run)(World&, const ObjectCommand&, app::Signals&) = nullptr;

  // The options that another command needs for the same cluster: " --data-dir X" or " --context Y".
  std::string where() const;
};

// Adds a verb that works with the local cluster or with a Kubernetes cluster.
CLI::App* add_resource_verb(CLI::App& app, ObjectCommand& command, const std::string& name, const std::string& help,
                            const std::function<void()>& when_chosen);

// Adds apply, get, describe, delete, why, slow, plan and convert.
void add_object_verbs(CLI::App& app, ObjectCommand& command);

}  // namespace millrace::cli
