#include "operator/cli/kafka/session.h"

#include <csignal>
#include <cstdlib>
#include <ostream>

#include "broker/io/posix/input_stream.h"
#include "operator/cli/command_line.h"
#include "operator/cli/line_reader.h"
#include "operator/cli/output/views.h"
#include "operator/cli/state_dir.h"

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

// Nothing if no cluster runs in the directory.
Result<std::optional<std::string>> bootstrap_in(World& world, const std::string& directory) {
  StateDir dir(world, directory);
  TRY_ASSIGN(const bool exists, dir.exists());
  if (!exists) return std::optional<std::string>();
  TRY_ASSIGN(const bool is_running, dir.is_running());
  if (!is_running) return std::optional<std::string>();
  TRY_ASSIGN(const std::unique_ptr<local::Store> store, dir.open_store());
  TRY_ASSIGN(const std::vector<ClusterView> clusters, view_clusters(*store, "", is_running));
  std::vector<std::string> found;
  for (const ClusterView& one : clusters) {
    if (!one.bootstrap.empty()) found.push_back(one.bootstrap);
  }
  if (found.size() > 1) {
    return Error{Errc::invalid_argument,
                 directory + " has several clusters; name one with -b " + found[0] + " or -b " + found[1]};
  }
  return found.empty() ? std::optional<std::string>() : found.front();
}

}  // namespace

Result<std::string> find_bootstrap(World& world, const ClusterCommand& command, const ClientSettings& settings) {
  if (!command.bootstrap.empty()) return command.bootstrap;
  if (command.data_dir) {
    TRY_ASSIGN(const std::optional<std::string> found, bootstrap_in(world, *command.data_dir));
    if (found) return *found;
    return Error{Errc::not_found, "no local cluster runs in " + *command.data_dir +
                                      "; start one with `millrace local up`, or name a cluster with -b HOST:PORT"};
  }
  if (const auto servers = settings.find("bootstrap.servers"); servers != settings.end() && !servers->second.empty()) {
    return without_protocols(servers->second);
  }
  const char* const given = std::getenv("MILLRACE_BOOTSTRAP");
  if (given != nullptr && *given != '\0') return std::string(given);
  TRY_ASSIGN(const std::optional<std::string> local, bootstrap_in(world, CommandLine().data_dir));
  return local.value_or(kDefaultBootstrap);
}

Session::Session(World& world, const ClusterCommand& command) : world_(world), is_json_(command.is_json) {
  if (!command.ends_cleanly) return;
  signals_ = std::make_unique<app::Signals>();
  std::signal(SIGPIPE, SIG_IGN);  // a write then fails instead
}

Result<std::unique_ptr<Session>> Session::open(World& world, const ClusterCommand& command,
                                               const std::string& bootstrap, ClientSettings settings) {
  TRY_ASSIGN(const std::vector<io::Endpoint> addresses, admin::parse_bootstrap(bootstrap));
  std::unique_ptr<Session> session(new Session(world, command));
  TRY_ASSIGN(session->loop_, io::posix::EpollEventLoop::start("kafka"));
  const auto arrivals = std::make_shared<kafka_client::Arrivals>(
      world.clock, [session = session.get()] { return session->is_interrupted(); });
  kafka_client::Wires wires{.network = &session->network_, .loop = session->loop_.get(), .arrivals = arrivals};
  if (command.patience) wires.connect_timeout = wires.request_timeout = *command.patience;
  TRY(use_settings(world.fs, settings, wires));
  session->settings_ = std::move(settings);
  session->cluster_ = std::make_unique<kafka_client::Cluster>(wires, addresses);
  session->admin_ = std::make_unique<admin::WireClient>(
      admin::WireOptions{
          .network = &session->network_,
          .loop = session->loop_.get(),
          .client_id = wires.client_id,
          .open_link = [wires](const io::Endpoint& to) { return kafka_client::Connection::open_link(wires, to); }},
      addresses);
  return session;
}

// The connections end on the loop, and so before it.
Session::~Session() {
  cluster_.reset();
  admin_.reset();
  if (loop_) loop_->stop();
}

bool Session::is_interrupted() {
  if (signals_ && signals_->wait(std::chrono::milliseconds(0))) ++signals_seen_;
  return signals_seen_ > forgiven_;
}

int run(World& world, const ClusterCommand& command) {
  const Result<ClientSettings> settings = load_settings(world.clock, command);
  if (!settings) {
    fail(world, settings.error().context);
    return kUsage;
  }
  const Result<std::string> bootstrap = find_bootstrap(world, command, *settings);
  if (!bootstrap) return fail(world, bootstrap.error().context);
  Result<std::unique_ptr<Session>> session = Session::open(world, command, *bootstrap, *settings);
  if (!session) {
    fail(world, session.error().context);
    const Errc why = session.error().code;
    return why == Errc::invalid_argument || why == Errc::invalid_config ? kUsage : kFailed;
  }
  // Stays until the process ends. Its destructor would wait for a name server that does not answer.
  const int code = command.run(*session->release());
  return command.ends_cleanly ? code : after_output(world.out, world.err, code);
}

int fail(Session& session, const Error& error) {
  std::string what = error.context.empty() ? error.to_string() : error.context;
  if (error.code == Errc::unknown_topic_or_partition) {
    what +=
        "; `millrace topic list` lists " + std::string(what.ends_with("not exist") ? "those that do" : "all topics");
  }
  return fail(session.world(), what);
}

int usage_error(Session& session, const Error& error) {
  fail(session, error);
  return kUsage;
}

}  // namespace millrace::cli
