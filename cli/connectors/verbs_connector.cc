#include <ostream>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "cli/base/cli11.h"
#include "cli/base/quantities.h"
#include "cli/connectors/connector_call.h"
#include "cli/connectors/help.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {

namespace {

CLI::App* add_connector_verb(CLI::App& parent, ConnectorCommand& command, const char* name, const char* help,
                             decltype(ConnectorCommand::run) work) {
  CLI::App* const verb =
      add_resource_verb(parent, command.objects, name, help, [&command, work] { command.run = work; });
  // An unset shell variable must not select another cluster.
  for (const char* const option : {"--data-dir", "--kubeconfig", "--context", "--namespace"}) {
    verb->get_option(option)->check([](const std::string& text) { return text.empty() ? "the value is empty" : ""; });
  }
  one_of(add_output_option(verb, command.objects.output, "Output format. Default: table"), {"table", "json"});
  return verb;
}

CLI::Option* add_connector_name(CLI::App* verb, ConnectorCommand& command) {
  return add_text_option(verb, "name", command.objects.name, "KAFKACONNECTOR", "Name of the resource");
}

void add_connector_change(CLI::App& parent, ConnectorCommand& command, const char* name, const char* state,
                          const char* help) {
  CLI::App* const verb = add_connector_verb(parent, command, name, help, &change_connector);
  verb->preparse_callback([&command, state](size_t) { command.state = state; });
  add_connector_name(verb, command)->required();
  verb->add_flag("--no-wait", command.skips_wait, "Return as soon as the resource is changed");
  add_time_option(verb, "--timeout", "Longest wait, such as 30s. Default: 2m", {.bare = std::chrono::seconds(1)},
                  [&command](std::chrono::milliseconds time) { command.timeout = time; })
      ->excludes("--no-wait");
}

}  // namespace

Result<kube::Object> ConnectorCall::get(const kube::ObjectKey& key) const {
  Result<kube::Object> object = kube.get(key);
  if (object) return object;
  if (object.error().code != Errc::not_found) return Error{Errc::io, object.error().to_string()};
  return Error{Errc::not_found, key.to_string() + " does not exist; `" + line.program + " get " + to_lower(key.kind) +
                                    "s -A" + line.where() + "` lists those that do"};
}

void ConnectorCall::warn(const std::string& what) const { world.err << kWarningPrefix << printable(what) << std::endl; }

void add_connector_verbs(CLI::App& app, ConnectorCommand& command) {
  CLI::App& parent = *add_parent_verb(app, "connector", "Control and check the connectors of Kafka Connect");
  add_connector_change(parent, command, "restart", "", "Restart a connector and all its tasks");
  add_connector_change(parent, command, "pause", "paused", "Pause a connector, and keep its tasks");
  add_connector_change(parent, command, "resume", "running", "Run a paused or stopped connector");
  add_connector_change(parent, command, "stop", "stopped", "Stop a connector, and remove its tasks");

  CLI::App* const offsets =
      add_connector_verb(parent, command, "offsets", "Show, set or reset a connector's offsets", &connector_offsets);
  add_connector_name(offsets, command)->required();
  add_text_option(offsets, "--set", command.objects.path, "FILE", "Set the offsets in this file; - is standard input");
  offsets->add_flag("--reset", command.resets, "Remove all offsets")->excludes("--set");
  offsets->add_flag("--dry-run", command.dry_run, "Only show what would change");
  offsets->add_flag("--force", command.is_forced, "Change the offsets even if the previous ones cannot be shown");

  CLI::App* const plugins =
      add_connector_verb(parent, command, "plugins", "List the plugins that workers have", &list_connector_plugins);
  add_text_option(plugins, "connect", command.objects.name, "KAFKACONNECT", "Default: the only one in the namespace");
  plugins->add_flag("--all", command.lists_all, "Also list converters, transformations and predicates");

  CLI::App* const validate = add_connector_verb(parent, command, "validate",
                                                "Let a worker check a connector's configuration", &validate_connectors);
  CLI::Option* const name = add_connector_name(validate, command);
  add_text_option(validate, "-f,--file", command.objects.path, "PATH",
                  "A manifest, or a directory of them; - is standard input")
      ->excludes(name);
  add_help(app, kConnectorHelp);
}

int run(World& world, const ConnectorCommand& command) {
  return run_on_cluster(
      world, command.objects,
      [&](const ObjectCommand& line, kube::Client& kube, kube::http::ApiClient* proxy, bool is_running) {
        const Result<int> code = command.run({world, command, line, kube, proxy, is_running});
        if (code) return *code;
        fail(world, code.error().context);
        return code.error().code == Errc::invalid_config ? kUsage : kFailed;
      });
}

}  // namespace millrace::cli
