#include "operator/local/pods.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/http/client.h"
#include "operator/kube/guarded.h"
#include "operator/kube/time.h"
#include "operator/local/pod_command.h"
#include "operator/local/process_log.h"
#include "operator/local/stateful_sets.h"

namespace millrace::local {

using kube::Json;
using kube::Object;

namespace {

// Brokers with different values of this property refuse each other. A copy of the directory has the names and the
// cluster id of its original, and its metadata log has the addresses of the original's brokers.
std::string with_home(std::string text, const std::string& directory) {
  constexpr std::string_view kProperty = "millrace.cluster.home: ";
  const size_t found = text.find(kProperty);
  if (found == std::string::npos) return text;
  const size_t begin = found + kProperty.size();
  const size_t size = std::min(text.find('\n', begin), text.size()) - begin;
  std::string home = text.substr(begin, size) + " in " + directory;
  std::replace(home.begin(), home.end(), '$', '_');  // brokers replace variables
  return text.replace(begin, size, kube::Json(home).dump(-1, ' ', false, kube::Json::error_handler_t::replace));
}

constexpr size_t kLastWordsBytesMax = 2048;   // the limit of Kubernetes
constexpr size_t kStackTraceBytesMax = 4096;  // its limit for a termination message that the container writes

// Keeps the time of the last condition unless the status changes.
std::string transition_time(const Object& pod, const std::string& status, Timestamp now) {
  const Json* const before = pod.condition("Ready");
  const bool stays = before != nullptr && before->value("status", "") == status;
  return stays ? before->value("lastTransitionTime", kube::time_text(now)) : kube::time_text(now);
}

Result<Object> with_pid(kube::Client& client, const Object& pod, const std::string& pid) {
  if (pod.annotation(kPidAnnotation) == pid) return pod;
  Json value = pod.json();
  if (pid.empty()) {
    value["metadata"]["annotations"].erase(std::string(kPidAnnotation));
  } else {
    value["metadata"]["annotations"][std::string(kPidAnnotation)] = pid;
  }
  return client.update(Object(std::move(value)));
}

}  // namespace

Status Pods::step() {
  TRY_ASSIGN(std::vector<Object> pods, options_.client->list("Pod", "", {}));
  std::set<std::string> uids;
  for (const Object& pod : pods) uids.insert(pod.uid());
  for (auto it = lives_.begin(); it != lives_.end();) {
    const bool is_known = uids.contains(it->second.uid);
    if (!is_known) orphans_.push_back(std::move(it->second));
    it = is_known ? std::next(it) : lives_.erase(it);
  }
  std::erase_if(orphans_, [this](Life& life) { return has_ended(life); });
  const Result<bool> given = give_ports(pods);
  Status first = given ? ok() : Status(given.error());
  const auto note = [&first](Status done) {
    if (!done && first) first = std::move(done);
  };
  if (given && *given) {
    TRY_ASSIGN(pods, options_.client->list("Pod", "", {}));
  }
  for (const Object& pod : pods) {
    note(kube::guarded([&] { return care_for(pod); }));
    note(bound_process_log(*options_.fs, log_path(pod)));
  }
  note(remove_claims());
  return first;
}

Pods::Life& Pods::life_of(const Object& pod) {
  Life& life = lives_[pod.key()];
  if (life.uid.empty()) {
    life.uid = pod.uid();
    life.grace = grace_of(pod);
    life.is_worker = is_worker(pod);
  }
  return life;
}

Status Pods::care_for(const Object& pod) {
  Life& life = life_of(pod);
  if (pod.number_at({"metadata", "deletionGracePeriodSeconds"}) == 1) {  // see kube::Removal::is_urgent
    life.grace = std::chrono::seconds(1);
    life.kill_after = std::min(life.kill_after, options_.clock->now() + life.grace);
  }
  if (pod.is_deleting()) return has_ended(life) ? let_go(pod) : ok();
  if (!pod.has_finalizer(kProcessFinalizer))
    return unless_raced(options_.client->update(pod.with_finalizer(kProcessFinalizer)));
  look_for_end(pod, life);
  if (!life.process && life.has_ports && options_.clock->now() >= life.start_after) {
    Status started = start(pod, life);
    if (!started) {
      if (life.waiting_for != started.error().to_string()) {
        log_.warn("pod cannot start", {{"pod", pod.name()}, {"error", started.error().to_string()}});
      }
      life.waiting_for = started.error().to_string();
      life.start_after = options_.clock->now() + kWaitForObjects;
    }
    if (started && life.process) return ok();  // the object has changed: the next step writes the status
  }
  probe(pod, life);
  return write_status(pod, life);
}

void Pods::look_for_end(const Object& pod, Life& life) {
  if (!life.process) return;
  const std::optional<io::ExitStatus> end = life.process->exit_status();
  if (!end) return;
  const TimePoint now = options_.clock->now();
  const bool was_steady = now - life.started_at >= kSteadyAfter;
  life.process.reset();
  life.has_ports = false;
  life.is_ready = false;
  life.failures = 0;
  if (was_steady) life.backoff.reset();
  const Duration pause = was_steady ? Duration::zero() : life.backoff.next();
  life.start_after = now + pause;
  ++life.restarts;
  life.last_exit = *end;
  life.last_end = kube::time_text(options_.clock->wall_ms());
  const size_t bytes_max = life.is_worker ? kStackTraceBytesMax : kLastWordsBytesMax;
  life.last_words = end->succeeded() ? "" : end_of_process_log(*options_.fs, log_path(pod), bytes_max);
  life.waiting_for = end->to_string() + "; see " + log_path(pod);
  log_.warn("pod's process ended",
            {{"pod", pod.name()}, {"how", end->to_string()}, {"restart_ms", pause / std::chrono::milliseconds(1)}});
}

// The order matters after a crash. Ports and volumes are on disk before the object names them, and a process exists
// before the object names it.
Status Pods::start(const Object& pod, Life& life) {
  TRY_ASSIGN(const std::vector<Mount> mounts, make_volumes(pod));
  auto variables = environment_of(pod, given_ports(pod));
  TRY_ASSIGN(std::vector<std::string> argv, arguments_of(pod, variables, mounts));
  for (std::string& word : argv) {
    TRY_ASSIGN(word, localized(word, pod));
  }
  for (auto& [name, value] : variables) value = replace_paths(value, mounts);
  if (argv[0] == "java") argv[0] = options_.java;
  if (argv[0].find('/') == std::string::npos && !options_.program_directory.empty()) {
    const std::string beside = io::join_path(options_.program_directory, argv[0]);
    TRY_ASSIGN(const bool is_beside, options_.fs->exists(beside));
    if (is_beside) argv[0] = beside;
  }
  const std::string output = log_path(pod);
  TRY(options_.fs->create_directories(io::parent_path(output)));
  TRY_ASSIGN(life.process, options_.runner->start({.argv = std::move(argv),
                                                   .env = {variables.begin(), variables.end()},
                                                   .working_directory = pod_directory(pod.key()),
                                                   .output_path = output,
                                                   .is_killed_with_parent = life.is_worker}));
  const TimePoint now = options_.clock->now();
  life.started_at = life.probe_after = now;
  life.started_text = kube::time_text(options_.clock->wall_ms());
  life.waiting_for.clear();
  log_.info("pod started", {{"pod", pod.name()}, {"pid", life.process->pid()}});
  return ok();
}

Result<std::string> Pods::localized(std::string_view text, const Object& pod) const {
  return with_local_addresses(with_home(std::string(text), options_.directory), pod,
                              [this](const kube::ObjectKey& sibling) { return ports_of(sibling); });
}

void Pods::probe(const Object& pod, Life& life) {
  const TimePoint now = options_.clock->now();
  if (!life.process || now < life.probe_after) return;
  const Probe probe = readiness_of(pod, given_ports(pod));
  const bool answers = probe.port == 0 || options_.probe(probe);
  life.failures = answers ? 0 : life.failures + 1;
  if (answers) life.is_ready = true;
  if (life.failures >= probe.failures_max) life.is_ready = false;
  life.probe_after = now + (life.is_ready ? Duration(probe.period) : Duration(kFirstProbes));
  if (life.is_worker && !life.is_ready) {
    // A worker logs each probe, and hangs while its brokers are down. Restarting them must not wait for its probes.
    life.probe_after = now + kWorkerProbes + 3 * (options_.clock->now() - now);
  }
}

bool Pods::has_ended(Life& life) {
  if (life.process && !life.process->exit_status()) {
    const TimePoint now = options_.clock->now();
    if (!std::exchange(life.was_asked_to_end, true)) {
      life.kill_after = now + life.grace;
      life.process->terminate();
    } else if (now >= life.kill_after && !std::exchange(life.was_killed, true)) {
      life.process->kill();
    }
    if (!life.process->exit_status()) return false;
  }
  life.process.reset();
  return true;
}

Status Pods::let_go(const Object& pod) {
  TRY(remove_volumes(pod));
  return unless_raced(options_.client->update(pod.without_finalizer(kProcessFinalizer)));
}

bool Pods::stop() {
  bool all_ended = true;
  for (auto& [key, life] : lives_) {
    if (!life.is_worker) continue;
    life.grace = std::min(life.grace, kWorkerStopMax);
    if (!has_ended(life)) all_ended = false;
  }
  if (!all_ended) return false;
  for (auto& [key, life] : lives_) {
    if (!has_ended(life)) all_ended = false;
  }
  std::erase_if(orphans_, [this](Life& life) { return has_ended(life); });
  if (!all_ended || !orphans_.empty()) return false;
  for (auto& [key, life] : lives_) {
    life.is_ready = false;
    life.waiting_for = "the local cluster is stopped";
    const Result<Object> pod = options_.client->get(key);
    // After a failure, the next start corrects the status.
    if (pod) (void)kube::guarded([&, &ended = life] { return write_status(*pod, ended); });
  }
  lives_.clear();
  return true;
}

// Removes claims that are being deleted and that no pod uses any more.
Status Pods::remove_claims() {
  TRY_ASSIGN(const std::vector<Object> claims, options_.client->list("PersistentVolumeClaim", "", {}));
  for (const Object& claim : claims) {
    if (!claim.is_deleting() || !claim.has_finalizer(kVolumeFinalizer)) continue;
    TRY_ASSIGN(const std::vector<Object> pods, options_.client->list("Pod", claim.name_space(), {}));
    const bool is_used = std::any_of(pods.begin(), pods.end(), [&](const Object& pod) {
      const Result<std::vector<Volume>> volumes = volumes_of(pod);
      return volumes && std::any_of(volumes->begin(), volumes->end(), [&](const Volume& volume) {
               return volume.source == Volume::Source::claim && volume.object == claim.name();
             });
    });
    if (is_used) continue;
    TRY(options_.fs->remove_all(place("volumes", claim.name_space(), claim.name())));
    TRY(unless_raced(options_.client->update(claim.without_finalizer(kVolumeFinalizer))));
  }
  return ok();
}

std::string Pods::place(std::string_view part, const std::string& name_space, const std::string& name) const {
  return io::join_path(io::join_path(io::join_path(options_.directory, part), name_space), name);
}

std::string Pods::log_path(const Object& pod) const { return place("logs", pod.name_space(), pod.name()) + ".log"; }

std::string Pods::pod_directory(const kube::ObjectKey& key) const { return place("pods", key.name_space, key.name); }

Status Pods::write_status(const Object& pod, const Life& life) {
  const std::string pid = life.process ? std::to_string(life.process->pid()) : std::string();
  const Result<Object> current = with_pid(*options_.client, pod, pid);
  if (!current) return unless_raced(current);
  const std::string ready = life.is_ready ? "True" : "False";
  Json condition{{"type", "Ready"},
                 {"status", ready},
                 {"lastTransitionTime", transition_time(pod, ready, options_.clock->wall_ms())}};
  if (!life.is_ready) {
    condition["reason"] = "ContainersNotReady";
    condition["message"] = life.process ? "the process is running, but not ready yet" : life.waiting_for;
  }
  Json container{{"name", "main"},
                 {"ready", life.is_ready},
                 {"started", life.process != nullptr},
                 {"restartCount", life.restarts}};
  const Json& containers = pod.at({"spec", "containers"});
  if (containers.is_array() && !containers.empty()) container["name"] = containers[0].value("name", "main");
  if (life.process) {
    container["state"]["running"]["startedAt"] = life.started_text;
  } else {
    container["state"]["waiting"]["reason"] = life.restarts > 0 ? "CrashLoopBackOff" : "ContainerCreating";
    container["state"]["waiting"]["message"] = life.waiting_for;
  }
  if (!life.last_end.empty()) {
    container["lastState"]["terminated"] = {{"exitCode", life.last_exit.code},
                                            {"signal", life.last_exit.signal},
                                            {"reason", life.last_exit.succeeded() ? "Completed" : "Error"},
                                            {"finishedAt", life.last_end}};
    if (!life.last_words.empty()) container["lastState"]["terminated"]["message"] = life.last_words;
  }
  const Object wanted = current->with_status({{"phase", life.process ? "Running" : "Pending"},
                                              {"podIP", "127.0.0.1"},
                                              {"hostIP", "127.0.0.1"},
                                              {"conditions", Json::array({std::move(condition)})},
                                              {"containerStatuses", Json::array({std::move(container)})}});
  if (wanted.json() == current->json()) return ok();
  return unless_raced(options_.client->update_status(wanted));
}

bool probe_http(const Probe& probe) {
  http::Client client(
      {.connect_timeout = probe.timeout, .silence_timeout = probe.timeout, .request_timeout = probe.timeout});
  const Result<http::Response> response =
      client.send({.url = {.is_tls = false, .host = "127.0.0.1", .port = probe.port, .target = probe.path},
                   .receiver = [](BytesView) { return ok(); }});
  return response && response->status >= 200 && response->status < 300;
}

}  // namespace millrace::local
