#include "cli/objects/object_command.h"

#include <utility>

#include "broker/base/host_port.h"
#include "cli/base/cli11.h"
#include "cli/objects/help.h"
#include "cli/objects/verbs.h"

namespace millrace::cli {

CLI::App* add_resource_verb(CLI::App& app, ObjectCommand& command, const std::string& name, const std::string& help,
                            const std::function<void()>& when_chosen) {
  CLI::App* const verb = app.add_subcommand(name, help);
  verb->parse_complete_callback([&command, when_chosen] {
    when_chosen();
    // kubectl's users expect the cluster that kubectl uses.
    command.is_on_kubernetes =
        command.server.is_given() || (command.program == kPlugin && command.data_dir == kDefaultDataDir);
  });
  add_data_dir_option(verb, command.data_dir);
  verb->add_option("--kubeconfig", command.server.kubeconfig,
                   "Use the Kubernetes cluster of this kubeconfig instead of the local cluster")
      ->type_name("FILE")
      ->excludes("--data-dir");
  verb->add_option("--context", command.server.context,
                   "Use the Kubernetes cluster of this kubeconfig context instead of the local cluster")
      ->type_name("NAME")
      ->excludes("--data-dir");
  verb->add_option("-n,--namespace", command.name_space,
                   "Namespace of objects that name none. Default: the context's namespace, or `default`")
      ->each([&command](const std::string&) { command.is_name_space_given = true; });
  return verb;
}

namespace {

CLI::App* add_object_verb(CLI::App& app, ObjectCommand& command, const std::string& name, const std::string& help,
                          decltype(ObjectCommand::run) run) {
  return add_resource_verb(app, command, name, help, [&command, run] { command.run = run; });
}

template <ObjectVerb kVerb>
int run_on_objects(World& world, const ObjectCommand& command, app::Signals& /*signals*/) {
  return run_object_verb(world, command, kVerb);
}

int run_slow(World& world, const ObjectCommand& command, app::Signals& /*signals*/) {
  return command.addresses.empty() ? run_broker_verb(world, command, &slow) : slow_at_addresses(world, command);
}

int run_plan(World& world, const ObjectCommand& command, app::Signals& /*signals*/) {
  return run_broker_verb(world, command, &show_plan);
}

void add_resource_verbs(CLI::App& app, ObjectCommand& command) {
  CLI::App* const apply_verb =
      add_object_verb(app, command, "apply", "Create or change the objects in the manifests", &run_on_objects<apply>);
  apply_verb->add_option("-f,--file", command.path, "A manifest, or a directory of them")->required();
  add_table_output(apply_verb, command.output);
  CLI::App* const get_verb =
      add_object_verb(app, command, "get", "List the resources of one kind, or the brokers", &run_on_objects<get>);
  get_verb
      ->add_option("kind", command.kind,
                   "clusters, topics, users, groups, mirrors, schemas, connects, connectors or brokers")
      ->required();
  get_verb->add_flag("-A,--all-namespaces", command.has_all_name_spaces, "List the objects of all namespaces");
  add_table_output(get_verb, command.output, /*has_yaml=*/true);
  CLI::App* const describe_verb =
      add_object_verb(app, command, "describe", "Show one object in detail", &run_on_objects<describe>);
  describe_verb->add_option("kind", command.kind, "cluster, topic, user, group, mirror, schema, connect or connector")
      ->required();
  describe_verb->add_option("name", command.name)->required();
  add_table_output(describe_verb, command.output, /*has_yaml=*/true);
  CLI::App* const remove_verb = add_object_verb(app, command, "delete", "Delete one object", &run_on_objects<remove>);
  remove_verb
      ->add_option("kind", command.kind, "cluster, topic, user, group, mirror, schema, connect, connector or secret")
      ->required();
  remove_verb->add_option("name", command.name)->required();
  add_table_output(remove_verb, command.output);
  CLI::App* const why_verb =
      add_object_verb(app, command, "why", "Show what keeps a cluster or a connector from being ready, and since when",
                      &run_on_objects<why>);
  why_verb->add_option("cluster", command.name, "Name of a KafkaCluster, or the word `connector` or `connect`")
      ->required();
  why_verb->add_option_function<std::string>(
      "name", [&command](const std::string& name) { command.kind = std::exchange(command.name, name); },
      "Name of that KafkaConnector or KafkaConnect");
  add_table_output(why_verb, command.output);
}

void add_slow_verb(CLI::App& app, ObjectCommand& command) {
  CLI::App* const verb = add_object_verb(app, command, "slow",
                                         "Show the slowest requests of the last minutes, with their stages", &run_slow);
  verb->add_option("cluster", command.name, "Default: the only cluster of the namespace");
  verb->add_option("--http", command.addresses, "Ask the brokers with these addresses of millrace.http.listener")
      ->type_name("HOST:PORT[,…]")
      ->delimiter(',')
      ->check([](const std::string& address) { return parse_host_port(address) ? "" : address + " is not HOST:PORT"; })
      ->excludes("cluster", "--data-dir", "--kubeconfig", "--context");
  verb->add_option("--limit", command.limit, "Number of requests to show")
      ->capture_default_str()
      ->check(CLI::PositiveNumber);
  add_table_output(verb, command.output);
}

void add_plan_verb(CLI::App& app, ObjectCommand& command) {
  constexpr int32_t kReplicasMax = 1'000;  // The controller has the same limit.
  CLI::App* const preview = add_object_verb(
      app, command, "plan", "Preview the balancer's moves, and each broker's load before and after them", &run_plan);
  preview->add_option("cluster", command.name, "Default: the only cluster of the namespace");
  preview->add_option("--replicas", command.replicas, "Plan for this number of brokers. Default: the current number")
      ->type_name("N")
      ->check(CLI::Range(1, kReplicasMax).description(""));
  preview->add_option("--limit", command.limit, "Number of moves to list in the table")
      ->capture_default_str()
      ->check(CLI::Range(0, INT32_MAX).description(""));
  one_of(add_output_option(preview, command.output, "Output format. Default: table"), {"table", "json"});
}

void add_convert_verb(CLI::App& app, ObjectCommand& command) {
  CLI::App* const verb = app.add_subcommand(
      "convert",
      "Print files of Strimzi, Kafka Connect or MirrorMaker 2 as manifests, and list what is not carried over");
  verb->parse_complete_callback([&command] { command.run = &convert; });
  verb->add_option("-f,--file", command.paths, "Files, or directories of them; - stands for standard input")
      ->required();
  verb->add_option("--cluster", command.target_cluster, "KafkaCluster that receives what MirrorMaker copies");
  verb->add_option("--connect", command.target_connect, "KafkaConnect for connectors in JSON or properties files");
  one_of(add_output_option(verb, command.output, "Output format. Default: yaml"), {"yaml", "json"});
  verb->add_option("-n,--namespace", command.name_space,
                   "Put the objects into this namespace. Default: they keep theirs")
      ->each([&command](const std::string&) { command.is_name_space_given = true; });
}

}  // namespace

std::string ObjectCommand::where() const {
  if (!server.is_given()) return data_dir_words(data_dir);
  std::string words;
  if (!server.kubeconfig.empty()) words += " --kubeconfig " + server.kubeconfig;
  if (!server.context.empty()) words += " --context " + server.context;
  return words;
}

void add_object_verbs(CLI::App& app, ObjectCommand& command) {
  add_resource_verbs(app, command);
  add_slow_verb(app, command);
  add_plan_verb(app, command);
  add_convert_verb(app, command);
  add_help(app, kObjectHelp);
}

}  // namespace millrace::cli
