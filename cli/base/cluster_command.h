#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"
#include "cli/base/options.h"
#include "operator/app/server.h"

namespace millrace::cli {

class Session;

// A verb that works with any Kafka-compatible cluster, as the command line chose it.
struct ClusterCommand {
  std::string program = "millrace";     // as users call it
  std::string bootstrap;                // "host:port[,host:port…]"; "": see find_target()
  std::optional<std::string> data_dir;  // of a local cluster
  bool is_on_kubernetes = false;
  app::ServerChoice server;
  std::string name_space;    // "": that of the context, or any of a local cluster
  std::string cluster_name;  // of a KafkaCluster; "": the only one
  std::string as_user;       // the KafkaUser whose Secret has the login; "": none
  std::string listener;      // "": the first one that fits the login
  // Settings of Kafka's clients. A later file overrides earlier ones, and `settings` override all files.
  std::vector<std::string> settings_files;
  ConfigValues settings;
  bool is_json = false;       // -o json
  bool needs_cluster = true;  // false: the verb also works if there is none (Target::is_default)
  // After Ctrl-C or a closed pipe the verb ends its work by itself (Session::is_interrupted). Otherwise the process
  // ends at once.
  bool ends_cleanly = false;
  std::optional<Duration> patience;  // for each connection and answer; nothing: the usual time
  std::function<int(Session&)> run;  // returns the exit code; empty if the command line chose another verb
};

inline constexpr const char* kSelectorGroup = "Options for a KafkaCluster";  // in the help of client verbs

// Adds a verb with the options that name the cluster. If the command line chooses it, `run` becomes `command.run`.
CLI::App* add_verb(CLI::App& parent, ClusterCommand& command, const std::string& name, const std::string& help,
                   std::function<int(Session&)> run);
void add_json_option(CLI::App* verb, ClusterCommand& command);
void end_cleanly(CLI::App* verb, ClusterCommand& command);  // see ClusterCommand::ends_cleanly
// Gives the verbs that add_verb() has made below `app` the options that select a KafkaCluster. Call it last, because a
// verb's own options keep their short names.
void add_selector_options(CLI::App& app, ClusterCommand& command);
// Sets `command.is_on_kubernetes` if the parsed command line has chosen one of those verbs.
void choose_backend(const CLI::App& app, ClusterCommand& command);

}  // namespace millrace::cli
