// The verb `local up`, in the foreground and with --detach.

#include <algorithm>
#include <array>
#include <csignal>
#include <functional>
#include <ostream>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "broker/base/logger.h"
#include "cli/base/state_dir.h"
#include "cli/local/local_cluster.h"
#include "cli/local/local_consoles.h"
#include "cli/local/local_workers.h"
#include "cli/local/progress.h"
#include "cli/local/verbs.h"
#include "cli/objects/manifests.h"
#include "cli/output/views.h"
#include "operator/local/process_log.h"

namespace millrace::cli {

namespace {

constexpr std::chrono::milliseconds kLookInterval{100};
constexpr std::chrono::milliseconds kWatchInterval{250};  // once the cluster is ready
constexpr std::chrono::minutes kOwnLogInterval{1};        // between checks of the size of up.log
constexpr int kLockTries = 5;
constexpr int64_t kRestartsToSpeak = 2;
constexpr int64_t kRestartsMax = 4;  // after so many, --detach gives up
constexpr std::chrono::seconds kDetachWaitMax{60};
constexpr std::chrono::seconds kDetachWaitWithWorkersMax{180};

std::string program_path(World& world) {
  std::array<char, 4096> path;
  const ssize_t size = ::readlink("/proc/self/exe", path.data(), path.size());
  if (size <= 0) {
    fail(world, "cannot find the path of this program, because /proc is not mounted");
    return {};
  }
  return {path.data(), static_cast<size_t>(size)};
}

// The objects that `local up` creates.
struct Goal {
  std::vector<api::Manifest> manifests;
  std::vector<api::Manifest> leaving;  // objects that are still being deleted; applied again once they are gone
  KafkaHome kafka{};
};

Status apply_all(kube::Client& kube, Goal& goal) {
  for (const api::Manifest& manifest : goal.manifests) {
    const Result<kube::Object> applied = kube.apply(manifest.object, kManager);
    if (!applied) {
      return Error{applied.error().code,
                   manifest.file + ":" + std::to_string(manifest.line) + ": " + applied.error().context};
    }
    if (applied->is_deleting()) goal.leaving.push_back(manifest);
  }
  return ok();
}

// Call this before any operator or broker runs.
Status prepare(World& world, kube::Client& kube, Goal& goal) {
  TRY(forget_readiness(kube));
  TRY(forget_workers(kube));
  TRY(apply_all(kube, goal));
  if (!goal.kafka.directory.empty()) return ok();
  std::erase_if(goal.manifests, [](const api::Manifest& manifest) { return needs_workers(manifest.object); });
  TRY_ASSIGN(const std::vector<kube::Object> connects, kube.list("KafkaConnect", "", {}));
  for (const kube::Object& connect : connects) {
    world.err << "KafkaConnect " << connect.name()
              << " and its connectors do not run without --kafka-home DIR, the directory of Apache Kafka." << std::endl;
  }
  return ok();
}

void print_ready(World& world, kube::Client& kube, const StateDir& dir, bool detached) {
  const Result<std::vector<ClusterView>> clusters = view_clusters(kube, "", true);
  if (!clusters) return;
  for (const ClusterView& cluster : *clusters) {
    if (!cluster.is_ready || cluster.bootstrap.empty()) continue;
    const std::string topic = cluster.topics.empty() ? "TOPIC" : cluster.topics.front().topic;
    world.out << "\nKafkaCluster " << cluster.title() << " is ready at " << cluster.bootstrap << "\n\n"
              << "  echo hello | kcat -b " << cluster.bootstrap << " -P -t " << topic << "\n"
              << "  kcat -b " << cluster.bootstrap << " -C -t " << topic << " -o beginning -e\n\n";
    if (!cluster.schema_registry.empty()) world.out << "The schema registry is at " << cluster.schema_registry << "\n";
  }
  const std::string where = data_dir_words(dir.path());
  if (detached) world.out << "For a web console, run `millrace console" << where << "`.\n";
  world.out << (detached ? "The cluster runs in the background. To stop it, run `millrace local down" + where + "`."
                         : std::string("Press Ctrl-C to stop the cluster."))
            << " Its data stays in " << dir.path() << "." << std::endl;
}

// Prints the last lines of the logs of brokers that are not ready. A broker logs there why it does not start.
void print_broker_logs(World& world, kube::Client& kube, const StateDir& dir) {
  constexpr size_t kTailBytes = 600;
  const Result<std::vector<ClusterView>> clusters = view_clusters(kube, "", true);
  if (!clusters) return;
  for (const ClusterView& cluster : *clusters) {
    for (const BrokerView& broker : cluster.brokers) {
      if (broker.is_ready) continue;
      const std::string path = io::join_path(io::join_path(dir.broker_logs(), cluster.name_space), broker.pod + ".log");
      const std::string end = local::end_of_process_log(world.fs, path, kTailBytes);
      if (!end.empty()) world.err << path << " ends with:\n" << end << std::flush;
    }
  }
}

void print_refusals(World& world, const Standing& standing) {
  for (const std::string& refusal : standing.refusals) fail(world, refusal);
}

int64_t restarts(kube::Client& kube) {
  int64_t most = 0;
  const Result<std::vector<ClusterView>> clusters = view_clusters(kube, "", true);
  if (!clusters) return 0;
  for (const ClusterView& cluster : *clusters) {
    for (const BrokerView& broker : cluster.brokers) {
      if (!broker.is_ready) most = std::max(most, broker.restarts);
    }
  }
  return most;
}

// Shows the progress until all objects are ready (returns true), one is refused, or `is_over`. Prints the broker logs
// once if a broker restarts repeatedly.
template <class IsOver>
bool wait_until_ready(World& world, app::Signals& signals, kube::Client& kube, const StateDir& dir, Goal& goal,
                      IsOver is_over) {
  ProgressLine progress(world);
  bool said_why = false;
  for (;;) {
    if (!said_why && restarts(kube) >= kRestartsToSpeak) {
      said_why = true;
      progress.finish();
      print_broker_logs(world, kube, dir);
    }
    const bool all_there = apply_when_gone(kube, goal.leaving);
    const Result<Standing> standing = standing_of(kube, goal.manifests);
    if (standing) {
      progress.show(standing->now);
      if ((standing->is_ready && all_there) || standing->is_refused) {
        progress.finish();
        print_refusals(world, *standing);
        return standing->is_ready;
      }
    }
    if (is_over(signals.wait(kLookInterval))) {
      progress.finish();
      return false;
    }
  }
}

// Shows every change of the progress until a signal arrives.
void watch_over(World& world, app::Signals& signals, kube::Client& kube, Goal& goal) {
  ProgressLine progress(world);
  for (;;) {
    apply_when_gone(kube, goal.leaving);
    if (const Result<Standing> standing = standing_of(kube, goal.manifests)) progress.show(standing->now);
    if (signals.wait(kWatchInterval)) return progress.finish();
  }
}

using Ready = std::function<void(kube::Client& kube, const StateDir& dir)>;

int run_here(World& world, const LocalCommand& line, app::Signals& signals, StateDir& dir, Goal goal,
             const Ready& when_ready) {
  const Result<std::string> directory = absolute_path(dir.path());
  if (!directory) return fail(world, directory.error().to_string());
  const std::string program = program_path(world);
  if (program.empty()) return kFailed;
  const Result<std::unique_ptr<local::Store>> store = dir.open_store();
  if (!store) return fail(world, store.error().to_string());
  if (const Status prepared = prepare(world, **store, goal); !prepared)
    return fail(world, prepared.error().to_string());

  Result<std::unique_ptr<LocalCluster>> cluster =
      LocalCluster::start(world, *directory, io::parent_path(program), goal.kafka, **store);
  if (!cluster) return fail(world, cluster.error().to_string());
  if (const Status written = dir.write_owner({::getpid(), (*cluster)->http_port()}); !written) {
    return fail(world, written.error().to_string());
  }
  std::optional<int> stopped_by;
  const auto is_stopped = [&](std::optional<int> signal) {
    if (line.is_background) (void)local::bound_process_log(world.fs, dir.log_path());
    stopped_by = signal;
    return signal.has_value();
  };
  const bool ready = wait_until_ready(world, signals, **store, dir, goal, is_stopped);
  std::vector<std::shared_ptr<Console>> consoles;  // They stop after the brokers, for which their requests may wait.
  if (!stopped_by && !line.is_background) {
    if (!ready)
      world.out << "Some objects are not ready. To correct a manifest while the cluster runs, use `millrace apply`.\n";
    consoles = start_local_consoles(world, line, **store);
    when_ready(**store, dir);
    watch_over(world, signals, **store, goal);
  } else {
    while (!stopped_by) is_stopped(signals.wait(kOwnLogInterval));
  }
  world.out << (world.is_terminal ? "\n" : "") << "Stopping…" << std::endl;
  cluster->reset();
  world.out << "Stopped." << std::endl;
  return kDone;
}

// Starts this program again in its own session. Its output goes to up.log.
Result<pid_t> spawn_background(World& world, const LocalCommand& line, const StateDir& dir) {
  const std::string program = program_path(world);
  std::vector<std::string> words{program, "local", "up", "-f", line.path, "--data-dir", line.data_dir, "--background"};
  if (!line.kafka_home.empty()) words.push_back("--kafka-home=" + line.kafka_home);
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);

  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&files, 1, dir.log_path().c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0644);
  posix_spawn_file_actions_adddup2(&files, 1, 2);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, program.c_str(), &files, &attributes, argv.data(), environ);
  posix_spawn_file_actions_destroy(&files);
  posix_spawnattr_destroy(&attributes);
  if (error != 0) return Error{Errc::io, "starting " + program + " in the background"};
  return pid;
}

int run_detached(World& world, const LocalCommand& line, app::Signals& signals, StateDir& dir, Goal goal,
                 std::unique_ptr<io::FileLock> lock, const Ready& when_ready) {
  const Result<std::unique_ptr<local::Store>> store = dir.open_store();
  if (!store) return fail(world, store.error().to_string());
  if (const Status prepared = prepare(world, **store, goal); !prepared)
    return fail(world, prepared.error().to_string());
  lock.reset();  // the child takes the lock
  const Result<pid_t> child = spawn_background(world, line, dir);
  if (!child) return fail(world, child.error().to_string());

  bool ended = false;
  bool interrupted = false;
  const TimePoint limit = world.clock.now() + (line.kafka_home.empty() ? kDetachWaitMax : kDetachWaitWithWorkersMax);
  const bool ready = wait_until_ready(world, signals, **store, dir, goal, [&](std::optional<int> signal) {
    interrupted = signal.has_value();
    ended = ::waitpid(*child, nullptr, WNOHANG) == *child;
    return ended || interrupted || restarts(**store) >= kRestartsMax || world.clock.now() > limit;
  });
  if (ended) {
    const Result<std::string> log = io::read_small_file(world.fs, dir.log_path());
    return fail(world, "the background process ended:\n" + (log ? *log : log.error().to_string()));
  }
  if (ready) {
    when_ready(**store, dir);
    return kDone;
  }
  return fail(world,
              "some objects are not ready yet; the cluster keeps starting in the background. `millrace local status` "
              "shows its progress, logs are in " +
                  dir.log_path() + " and " + dir.broker_logs() + ", `millrace local down` stops it");
}

int up(World& world, const LocalCommand& line, app::Signals& signals, const Ready& when_ready) {
  Result<std::vector<api::Manifest>> manifests =
      load_manifests(world.fs, line.path, std::string(api::kDefaultNamespace));
  if (!manifests) {
    fail(world, manifests.error().context);
    return kUsage;
  }
  Goal goal{.manifests = std::move(*manifests), .leaving = {}};
  if (!line.kafka_home.empty()) {
    Result<KafkaHome> kafka = find_kafka_home(world.fs, line.kafka_home);
    if (!kafka) {
      fail(world, kafka.error().context);
      return kUsage;
    }
    goal.kafka = std::move(*kafka);
  }
  StateDir dir(world, line.data_dir);
  Result<std::unique_ptr<io::FileLock>> lock = dir.lock();
  // A command that checks whether a cluster runs holds the lock for a moment.
  for (int tries = 1; !lock && lock.error().code == Errc::in_use && tries < kLockTries; ++tries) {
    if (signals.wait(kLookInterval)) return kFailed;
    lock = dir.lock();
  }
  if (!lock) {
    if (lock.error().code != Errc::in_use) return fail(world, lock.error().to_string());
    const std::optional<StateDir::Owner> owner = dir.owner();
    return fail(world,
                "a local cluster already runs in " + dir.path() +
                    (owner ? " (process " + std::to_string(owner->pid) + ")" : "") +
                    "; change it with `millrace apply`, stop it with `millrace local down`, or use another --data-dir");
  }
  // Replaces the process id that an earlier `local up` left.
  if (const Status written = dir.write_owner({.pid = ::getpid()}); !written) {
    return fail(world, written.error().to_string());
  }
  if (line.detach) {
    return run_detached(world, line, signals, dir, std::move(goal), std::move(*lock), when_ready);
  }
  Logger::configure(line.is_background ? LogLevel::info : LogLevel::error, LogFormat::text);
  return run_here(world, line, signals, dir, std::move(goal), when_ready);
}

}  // namespace

int local_up(World& world, const LocalCommand& line, app::Signals& signals) {
  if (line.output != Output::json) {
    return up(world, line, signals,
              [&](kube::Client& kube, const StateDir& dir) { print_ready(world, kube, dir, line.detach); });
  }
  World notes{.out = world.err,
              .err = world.err,
              .fs = world.fs,
              .clock = world.clock,
              .random = world.random,
              .brokers = world.brokers};
  return up(notes, line, signals, [&](kube::Client&, const StateDir&) { (void)local_status(world, line); });
}

}  // namespace millrace::cli
