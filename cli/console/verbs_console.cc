// The verb `console`.

#include <malloc.h>

#include "broker/base/strings.h"
#include "cli/base/cli11.h"
#include "cli/console/console.h"
#include "cli/console/help.h"
#include "cli/console/verbs.h"

namespace millrace::cli {

namespace {

struct ConsoleFlags {
  ConsoleOptions options;
  std::string listen = "127.0.0.1:0";
  std::string certificate, key, in_cluster;
};

Result<std::string> read_option_file(World& world, const std::string& path) {
  Result<std::string> text = io::read_small_file(world.fs, path);
  if (!text) return Error{Errc::invalid_config, text.error().to_string()};
  return text;
}

Result<tls::KeyPair> console_keys(World& world, const ConsoleFlags& flags) {
  TRY_ASSIGN(const std::string key, read_option_file(world, flags.key));
  TRY_ASSIGN(const std::string chain, read_option_file(world, flags.certificate));
  Result<tls::KeyPair> keys = tls::read_keystore(key + "\n" + chain);
  if (!keys) keys.error().context.insert(0, flags.certificate + " and " + flags.key + ": ");
  return keys;
}

Status open_registries(World& world, ConsoleOptions& options) {
  TRY_ASSIGN(schema_client::HttpOptions http, http_options_of(world, options.registry_choice));
  http.request_timeout = std::chrono::seconds(3);
  http.reply_bytes_max = size_t{4} << 20;
  TRY_ASSIGN(schema_client::Client client, schema_client::over_http(world.fs, http));
  options.registry = browse::Registry::over(std::move(client), world.clock);
  TRY_ASSIGN(schema_client::Client second, schema_client::over_http(world.fs, http));
  options.confined_registry = browse::Registry::confined_to_topics(std::move(second), world.clock);
  return ok();
}

Result<std::unique_ptr<Console>> start_console(Session& session, const ConsoleFlags& flags) {
  World& world = session.world();
  ConsoleOptions options = flags.options;
  const std::optional<HostPort> address = parse_host_port(flags.listen);
  if (!address || address->host.empty()) return Error{Errc::invalid_config, "--listen takes HOST:PORT"};
  options.web.address = *address;
  if (address->host == "0.0.0.0") options.web.address.host = "::";  // As with brokers, this includes IPv6.
  if (!flags.key.empty()) {
    TRY_ASSIGN(options.web.keys, console_keys(world, flags));
  }
  if (!options.registry_choice.url.empty()) TRY(open_registries(world, options));
  options.target = session.target();
  if (!flags.in_cluster.empty()) {
    const std::vector<std::string_view> parts = split(flags.in_cluster, '/');
    if (parts.size() != 2) return Error{Errc::invalid_config, "--in-cluster takes NAMESPACE/NAME"};
    ClusterCommand from_laptop;
    from_laptop.name_space = options.target.name_space = parts[0];
    from_laptop.cluster_name = options.target.cluster_name = parts[1];
    TRY(attach_kubernetes(world, {}, options.target));
    options.is_in_pod = true;
    options.launcher = "kubectl ";
    options.where = where_of(from_laptop) + " --as-user KAFKAUSER";
  }
  return Console::start(world, std::move(options));
}

int run_console(Session& session, const ConsoleFlags& flags) {
  World& world = session.world();
  Result<std::unique_ptr<Console>> started = start_console(session, flags);
  if (!started) {
    fail(world, started.error().context);
    return started.error().code == Errc::invalid_config ? kUsage : kFailed;
  }
  // It stays until the process ends, because its destructor would wait for brokers that do not answer.
  const std::string link = started->release()->link();
  world.out << (session.is_json() ? nlohmann::json{{"url", link}}.dump()
                                  : "The console is at " + link + "\nPress Ctrl-C to stop it.")
            << std::endl;
  while (session.cluster().transport().waiter->wait(std::chrono::seconds(10), [] { return false; })) ::malloc_trim(0);
  return kDone;
}

}  // namespace

void add_console_verb(CLI::App& app, ClusterCommand& command) {
  const auto flags = std::make_shared<ConsoleFlags>();
  CLI::App* const verb = add_verb(app, command, "console", "Serve a web console for a Millrace or Kafka cluster",
                                  [flags](Session& session) { return run_console(session, *flags); });
  end_cleanly(verb, command);
  verb->final_callback([flags, &app, &command] {
    ClusterCommand shown = command;
    if (flags->options.has_login) shown.settings_files = {"client.properties"};  // Each person has their own file.
    flags->options.where = where_of(shown);
    flags->options.place = place_of(shown);
    if (app.get_name().starts_with("kubectl")) flags->options.launcher = "kubectl ";
    // The verb's own session never connects, but it checks that the settings are complete.
    if (flags->options.has_login) set_login(command.settings, "nobody", "unused");
  });
  add_json_option(verb, command);
  const auto option = [&](const char* name, const char* type, auto& into, const char* help) {
    return verb->add_option(name, into, help)->type_name(type)->allow_extra_args(false);
  };
  option("--listen", "HOST:PORT", flags->listen, "Address of the console. Default: a free port of 127.0.0.1");
  verb->add_flag("--read-only", flags->options.is_read_only, "Refuse all changes");
  verb->add_flag("--login", flags->options.has_login, "Ask each person for their own Kafka login");
  CLI::Option* const chain =
      option("--tls-certificate", "FILE", flags->certificate, "Serve HTTPS with this PEM certificate chain");
  chain->needs(option("--tls-key", "FILE", flags->key, "The PEM key of that certificate")->needs(chain));
  option("--allow-host", "NAME", flags->options.web.hosts,
         "A host name by which browsers reach the console. Repeat it for several names");
  add_registry_options(verb, flags->options.registry_choice);
  option("--in-cluster", "NAMESPACE/NAME", flags->in_cluster,
         "In a pod: read this KafkaCluster with the pod's service account");
  add_help(app, kConsoleHelp);
}

}  // namespace millrace::cli
