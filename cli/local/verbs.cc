#include "cli/local/verbs.h"

#include "cli/base/cli11.h"
#include "cli/local/help.h"

namespace millrace::cli {

void add_local_verbs(CLI::App& app, LocalCommand& command) {
  CLI::App* const parent = add_parent_verb(app, "local", "Run a cluster as processes on this machine");
  const auto add = [&](const std::string& name, const std::string& help, decltype(LocalCommand::run) run) {
    CLI::App* const verb = parent->add_subcommand(name, help);
    verb->parse_complete_callback([&command, run] { command.run = run; });
    add_data_dir_option(verb, command.data_dir);
    return verb;
  };
  CLI::App* const up = add("up", "Start the cluster that the manifests describe, and stop it on Ctrl-C", &local_up);
  up->add_option("-f,--file", command.path, "A manifest, or a directory of them")->required();
  up->add_flag("--detach", command.detach, "Run the cluster in the background");
  up->add_option("--kafka-home", command.kafka_home,
                 "Run the workers of KafkaConnects from this directory of Apache Kafka")
      ->type_name("DIR")
      ->check([](const std::string& directory) { return directory.empty() ? "the directory's name is empty" : ""; });
  CLI::Option* const no_console = up->add_flag_callback(
      "--no-console", [&command] { command.has_console = false; }, "Do not serve the web console");
  up->add_option("--console-port", command.console_port, "Serve the web console on this port of 127.0.0.1")
      ->type_name("N")
      ->check(CLI::Range(0, UINT16_MAX).description(""))
      ->excludes(no_console);
  add_table_output(up, command.output);
  up->add_flag("--background", command.is_background)->group("");  // --detach starts the background process with it
  CLI::App* const status =
      add("status", "Show the state and addresses of the brokers, and the topics",
          [](World& world, const LocalCommand& line, app::Signals&) { return local_status(world, line); });
  add_table_output(status, command.output);
  CLI::App* const down = add("down", "Stop the cluster and keep its data", &local_down);
  down->add_flag("--purge", command.purge, "Also delete the cluster's data");
  add_table_output(down, command.output);
  add_help(app, kLocalHelp);
}

}  // namespace millrace::cli
