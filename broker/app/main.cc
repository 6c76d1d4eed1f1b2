// millrace-broker: reads its configuration and runs one Node until SIGTERM, SIGINT or a fatal disk error. Prints any
// other reason for its end on one line.

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <utility>

#include <malloc.h>
#include <signal.h>
#include <unistd.h>

#include "broker/app/config/foreign_data.h"
#include "broker/app/node/node.h"
#include "broker/app/node/open_files.h"
#include "broker/app/node/thread_counts.h"
#include "broker/base/logger.h"
#include "broker/base/mutex.h"
#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/process_usage.h"
#include "broker/io/posix/real_clock.h"
#include "broker/storage/disk/log_dir.h"
#include "broker/storage/storage_config.h"

namespace millrace::app {
namespace {

enum ExitCode : int { kClean = 0, kStartFailed = 1, kUsage = 2, kDiskFailed = 3 };  // 1 also: the cluster refuses it

// malloc keeps blocks up to this size in an arena, and twice as many free bytes at its end. With less, it returns the
// buffers of replicated batches to the kernel, which must clear new pages for the next ones.
constexpr size_t kMallocBlockBytes = 4 << 20;

void tune_malloc() {
  mallopt(M_ARENA_MAX, malloc_arenas_for(io::posix::usable_cpus(), io::posix::usable_memory_bytes()));
  // A freed block raises both thresholds (mallopt(3)). Setting them would keep larger batches from raising them
  // further.
  void* volatile block = std::malloc(kMallocBlockBytes);
  std::free(block);
}

int fail(ExitCode code, const Error& error) {
  Logger::say_last("millrace-broker: " + (error.context.empty() ? error.to_string() : error.context));
  return code;
}

// Says why the broker ended, and what to do about it.
std::string fatal_words(const Error& error, const std::string& data_dir) {
  switch (error.code) {
    case Errc::disk_full:
      return "the disk of " + data_dir +
             " is full, and the space reserved for the metadata log is used up: " + error.to_string() +
             "; free disk space, then restart the broker";
    case Errc::unsupported_version:
      return "the cluster's metadata has a newer version: " + error.to_string() +
             "; run the same version of Millrace as the other brokers";
    case Errc::malformed:
    case Errc::corrupt:
      return "the metadata log in " + data_dir + " cannot be used: " + error.to_string() +
             "; restart the broker, which then checks the log and says what to do";
    default:
      return "the disk of " + data_dir + " failed: " + error.to_string() + "; check the disk, then restart the broker";
  }
}

// Exits without a clean stop: nothing more can be made durable, and a failing disk may block the stop. Acknowledged
// records are on disk or in the kernel's page cache, and the next start verifies them.
[[noreturn]] void end_at_once(const Error& error, const std::string& data_dir) {
  fail(kDiskFailed, Error{error.code, fatal_words(error, data_dir)});
  _exit(kDiskFailed);
}

// Passes a fatal failure from the thread that detects it to main, which waits for signals.
class FatalFailure {
 public:
  explicit FatalFailure(std::string data_dir) : data_dir_(std::move(data_dir)) {}

  void set(const Error& error) {
    {
      MutexLock lock(mutex_);
      if (is_stopping_) end_at_once(error, data_dir_);  // main is stopping the node, which may never end now
      if (!error_) error_ = error;
    }
    kill(getpid(), SIGTERM);
  }
  // Call before stopping the node. Afterwards main no longer waits for signals, so a failure ends the process itself.
  void begin_stop() {
    MutexLock lock(mutex_);
    if (error_) end_at_once(*error_, data_dir_);
    is_stopping_ = true;
  }
  std::optional<Error> get() const {
    MutexLock lock(mutex_);
    return error_;
  }

 private:
  const std::string data_dir_;
  mutable Mutex mutex_;
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  std::optional<Error> error_ GUARDED_BY(mutex_);
};

// Threads inherit the mask, so only main receives these signals, when it waits for them.
sigset_t block_stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // a write beyond the file size limit fails with an error instead
  return signals;
}

// Waits for another process to release the data directory. After a forced deletion of a pod, the next pod can start
// while the old broker still shuts down. Returns false if this process receives a stop signal meanwhile.
bool await_predecessor(io::FileSystem& fs, const std::string& data_dir, const sigset_t& signals, const Logger& log) {
  constexpr std::chrono::seconds kPatience{10};
  constexpr timespec kPause{.tv_sec = 0, .tv_nsec = 50'000'000};
  const io::posix::RealClock clock;
  const TimePoint deadline = clock.now() + kPatience;
  bool is_told = false;
  while (storage::LogDir::is_in_use(fs, data_dir) && clock.now() < deadline) {
    if (!std::exchange(is_told, true)) {
      log.info("another running broker uses the data directory; waiting until it stops",
               {{"directory", data_dir}, {"seconds_max", kPatience.count()}});
    }
    if (sigtimedwait(&signals, nullptr, &kPause) > 0) return false;
  }
  return true;
}

Variables environment() {
  Variables variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const size_t equals = text.find('=');
    if (equals != std::string_view::npos) variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

// Programs that start Apache Kafka's image in tests wait for such lines.
void say_started_like_kafka(const Logger& log, BrokerId id) {
  log.info("Transitioning from RECOVERY to RUNNING");
  log.info("Kafka Server started");
  log.info("[KafkaServer id=" + std::to_string(id.value()) + "] started");
}

int run(const ConfigSources& sources) {
  const Logger log("app");
  io::posix::PosixFileSystem fs;
  auto config = read_node_config(fs, sources);
  if (!config) return fail(kStartFailed, config.error());
  for (const std::string& warning : config->warnings) log.warn("configuration", {{"warning", warning}});
  raise_and_log_open_files_limit(static_cast<uint64_t>(config_int(config->values, storage::kOpenFilesMax)));
  if (const Status foreign = refuse_data_of_kafka(fs, config->data_dir); !foreign) {
    return fail(kStartFailed, foreign.error());
  }
  const sigset_t signals = block_stop_signals();
  const std::string data_dir = config->data_dir;
  if (!await_predecessor(fs, data_dir, signals, log)) return kClean;
  FatalFailure fatal(data_dir), refused(data_dir);  // outlive the node
  const auto on_serving = [&log, id = config->id, like_kafka = sources.kafka_environment.has_value()] {
    log.info("ready", {{"version", kBuildVersion}});
    if (like_kafka) say_started_like_kafka(log, id);
  };
  auto node = Node::open(*std::move(config), {.on_serving = on_serving,
                                              .on_fatal = [&fatal](const Error& error) { fatal.set(error); },
                                              .on_refused = [&refused](const Error& error) { refused.set(error); }});
  if (!node) {
    Error error = node.error();
    // In a container, the owner of the volume must know.
    if (error.code == Errc::permission_denied) error.context += "; this user is " + std::to_string(geteuid());
    return fail(kStartFailed, error);
  }
  for (const server::ListenerOptions& listener : (*node)->listeners()) {
    log.info("listening", {{"listener", listener.name}, {"at", listener.at.to_string()}});
  }
  log.info("listening", {{"listener", "http"}, {"at", (*node)->http().to_string()}});
  log.info("listening", {{"listener", "rpc"}, {"at", (*node)->rpc().to_string()}});
  int signal_number = 0;
  sigwait(&signals, &signal_number);
  fatal.begin_stop();
  if (const std::optional<Error> error = refused.get()) {
    (void)(*node)->stop();
    return fail(kStartFailed, Error{error->code, "the cluster refuses this broker: " + error->to_string()});
  }
  log.info("stopping", {{"signal", signal_number == SIGTERM ? "SIGTERM" : "SIGINT"}});
  const Status stopped = (*node)->stop();
  if (!stopped) return fail(kDiskFailed, stopped.error());
  log.info("stopped");
  return kClean;
}

}  // namespace

}  // namespace millrace::app

int main(int argc, char** argv) {
  using namespace millrace;
  app::tune_malloc();
  CLI::App command(
      "Kafka-compatible broker. By default, it listens on 127.0.0.1:9092 and keeps its data in ./millrace-data.",
      "millrace-broker");
  app::ConfigSources sources;
  std::string format = "text";
  std::string level = "info";
  bool version = false, like_kafka = false;
  command
      .add_option("--config", sources.files,
                  "file of properties, as YAML or Kafka's server.properties; can be repeated, later files override "
                  "earlier ones")
      ->type_name("FILE")
      ->allow_extra_args(false);
  command.add_option("--data-dir", sources.data_dir, "data directory (log.dirs)")->type_name("DIR");
  command.add_option("--set", sources.sets, "set a property; overrides the file; can be repeated")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  command.add_flag("--kafka-environment", like_kafka,
                   "read KAFKA_* variables as Apache Kafka's container image does, and use its defaults");
  command.add_option("--log-format", format, "format of the log: text or json")->check(CLI::IsMember({"text", "json"}));
  command.add_option("--log-level", level, "lowest level that is logged: debug, info, warn or error")
      ->check(CLI::IsMember({"debug", "info", "warn", "error"}));
  command.add_flag("--version", version, "print the version");
  try {
    command.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return command.exit(error) == 0 ? app::kClean : app::kUsage;
  }
  if (version) {
    std::printf("millrace-broker %s\n", app::kBuildVersion);
    return app::kClean;
  }
  const auto log_level = level == "debug"   ? LogLevel::debug
                         : level == "warn"  ? LogLevel::warn
                         : level == "error" ? LogLevel::error
                                            : LogLevel::info;
  Logger::configure(log_level, format == "json" ? LogFormat::json : LogFormat::text);
  if (like_kafka) sources.kafka_environment = app::environment();
  const char* const listen_host = std::getenv("LISTEN_HOST");  // operator/desired/stateful_set.cc
  sources.is_pod_of_operator = listen_host != nullptr && std::string_view(listen_host) == "0.0.0.0";
  return app::run(sources);
}
