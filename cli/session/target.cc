#include "cli/session/target.h"

#include <cstdlib>

#include "broker/io/posix/input_stream.h"
#include "broker/io/posix/posix_process.h"
#include "cli/base/line_reader.h"
#include "cli/base/options.h"
#include "cli/base/state_dir.h"
#include "cli/session/kube_target.h"
#include "operator/app/plugin.h"
#include "operator/kube/http/api_client.h"

namespace millrace::cli {

namespace {

constexpr const char* kDefaultBootstrap = "localhost:9092";
constexpr size_t kSettingsBytesMax = 1 << 20;
constexpr std::chrono::seconds kSettingsTimeMax{60};

// The file may be a pipe, as from <(kubectl get secret …).
Result<std::string> read_settings_file(Clock& clock, const std::string& path) {
  TRY_ASSIGN(const auto input, io::posix::InputStream::open(path));
  std::vector<std::byte> text(kSettingsBytesMax + 1);
  const TimePoint end = clock.now() + kSettingsTimeMax;
  for (size_t size = 0; size < text.size();) {
    if (clock.now() > end) return Error{Errc::timed_out, path};
    TRY_ASSIGN(const std::optional<size_t> got, input->read(std::span(text).subspan(size), kInputPatience));
    if (got && *got == 0) return std::string(reinterpret_cast<const char*>(text.data()), size);
    size += got.value_or(0);
  }
  return Error{Errc::overloaded, path + " has more than 1 MiB"};
}

Result<ClientSettings> load_settings(Clock& clock, const ClusterCommand& command) {
  ClientSettings settings;
  for (const std::string& path : command.settings_files) {
    const Result<std::string> text = read_settings_file(clock, path);
    if (!text) return Error{Errc::invalid_config, text.error().to_string()};
    TRY(add_settings(path, *text, settings));
  }
  for (const auto& [name, value] : command.settings) settings[name] = value;
  return settings;
}

// Null if no cluster runs in the directory.
Result<std::shared_ptr<kube::Client>> running_store(World& world, const std::string& directory) {
  StateDir dir(world, directory);
  TRY_ASSIGN(const bool exists, dir.exists());
  if (!exists) return std::shared_ptr<kube::Client>();
  TRY_ASSIGN(const bool is_running, dir.is_running());
  if (!is_running) return std::shared_ptr<kube::Client>();
  TRY_ASSIGN(std::shared_ptr<kube::Client> store, dir.open_store());
  return store;
}

// "" if neither the settings nor the environment have addresses.
std::string configured_bootstrap(const ClientSettings& settings) {
  if (const auto servers = settings.find("bootstrap.servers"); servers != settings.end() && !servers->second.empty()) {
    return without_protocols(servers->second);
  }
  const char* const given = std::getenv("MILLRACE_BOOTSTRAP");
  return given == nullptr ? "" : given;
}

struct ApiClientWithPlugins {
  ApiClientWithPlugins(World& world, const kube::http::Access& access)
      : client({.access = access, .fs = &world.fs, .clock = &world.clock, .run_plugin = app::plugin_runner(runner)}) {}

  io::posix::PosixProcessRunner runner;
  kube::http::ApiClient client;
};

}  // namespace

Status attach_kubernetes(World& world, const app::ServerChoice& choice, Target& target) {
  const Result<kube::http::Access> access = app::find_access(world.fs, choice);
  if (!access) return Error{Errc::invalid_argument, access.error().to_string()};
  const auto owner = std::make_shared<ApiClientWithPlugins>(world, *access);
  target.proxy = &owner->client;
  target.objects = std::shared_ptr<kube::Client>(owner, target.proxy);
  if (target.name_space.empty()) target.name_space = access->name_space;
  return ok();
}

Result<Target> find_target(World& world, const ClusterCommand& command) {
  Target target{.bootstrap = command.bootstrap, .name_space = command.name_space, .cluster_name = command.cluster_name};
  TRY_ASSIGN(target.settings, load_settings(world.clock, command));
  if (!target.bootstrap.empty()) return target;
  const bool has_place = command.data_dir || command.server.is_given();
  const bool is_named = has_place || !command.name_space.empty() || !command.cluster_name.empty() ||
                        !command.as_user.empty() || !command.listener.empty();
  if (!has_place) target.bootstrap = configured_bootstrap(target.settings);
  if (!target.bootstrap.empty()) {
    const std::string configured = target.bootstrap + " from bootstrap.servers or MILLRACE_BOOTSTRAP";
    if (is_named) {
      return Error{Errc::invalid_config,
                   "-n, --cluster, --as-user and --listener do not apply to " + configured +
                       "; omit them, or select a KafkaCluster with --context, --kubeconfig or --data-dir"};
    }
    if (command.is_on_kubernetes) world.err << "millrace: using " << configured << std::endl;
    return target;
  }
  Target guess{.bootstrap = kDefaultBootstrap, .settings = target.settings, .is_default = true};
  const std::string directory = command.data_dir.value_or(kDefaultDataDir);
  if (!command.is_on_kubernetes || !is_named) {
    TRY_ASSIGN(target.objects, running_store(world, directory));
  }
  if (!is_named && !target.objects && !command.needs_cluster) return guess;
  if (command.is_on_kubernetes && !target.objects) {
    const Status attached = attach_kubernetes(world, command.server, target);
    if (!attached && !is_named) {
      world.err << "millrace: using " << kDefaultBootstrap << ": " << attached.error().context << std::endl;
      return guess;
    }
    TRY(attached);
    TRY_ASSIGN(const auto router, choose_listener(command, /*is_local=*/false, target));
    if (router) {
      target.forwarder = std::make_shared<kube::http::PortForwarder>(
          std::shared_ptr<kube::http::ApiClient>(target.objects, target.proxy), router);
    }
    return target;
  }
  if (target.objects) {
    const auto chosen = choose_listener(command, /*is_local=*/true, target);
    if (chosen && command.is_on_kubernetes)
      world.err << "millrace: using the local cluster in " << directory << std::endl;
    if (chosen) return target;
    if (is_named || chosen.error().code != Errc::not_found) return chosen.error();
  }
  if (!is_named) return guess;
  return Error{Errc::not_found,
               "no local cluster runs in " + directory +
                   "; start one with `millrace local up`, or name a cluster with -b HOST:PORT or --context NAME"};
}

}  // namespace millrace::cli
