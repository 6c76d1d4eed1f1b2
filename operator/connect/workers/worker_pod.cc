#include "operator/connect/workers/worker_pod.h"

#include <nlohmann/json.hpp>
#include <vector>

#include "broker/base/strings.h"
#include "operator/connect/workers/blueprint.h"
#include "operator/connect/workers/credentials.h"
#include "operator/connect/workers/plugins.h"
#include "operator/controller/observe/observe.h"
#include "operator/kube/time.h"

namespace millrace::kafka_connect {

using kube::Json;

namespace {

// The line of a log's end that best explains an exit: the last exception, or else the last that is no stack frame.
std::string telling_line(std::string_view log, const Redactor& redactor) {
  constexpr size_t kUncutBytesMax = 1000;
  constexpr std::string_view kCausedBy = "Caused by: ";
  std::vector<std::string_view> lines = split(log, '\n');
  if (log.size() > kUncutBytesMax) lines.erase(lines.begin());  // It may begin in the middle of a secret.
  std::string_view exception, last;
  for (std::string_view line : lines) {
    if (trim(line).empty() || line.starts_with('\t') || line.starts_with("Error: "))
      continue;  // the launcher's summary
    if (line.starts_with(kCausedBy)) line.remove_prefix(kCausedBy.size());
    const std::string_view word = line.substr(0, line.find_first_of(": "));
    if (word.find('.') != std::string_view::npos && (word.ends_with("Exception") || word.ends_with("Error")))
      exception = line;
    last = line;
  }
  if (last.empty() && !lines.empty()) last = lines.front();
  const bool is_old = exception.find("name matches Allowlist") != std::string_view::npos;
  return is_old ? "the workers need Apache Kafka 4.2 or later" : redactor.line(exception.empty() ? last : exception);
}

// The status of an init container that fails, or else of the worker. Null if there is none yet.
Json decisive_container(const kube::Object& pod) {
  for (const Json& one : pod.at({"status", "initContainerStatuses"})) {
    const kube::Object status(one);
    const std::string reason = status.text_at({"state", "waiting", "reason"});
    if (status.number_at({"state", "terminated", "exitCode"}) != 0 || (!reason.empty() && reason != "PodInitializing"))
      return one;
  }
  for (const Json& one : pod.at({"status", "containerStatuses"})) {
    if (one.value("name", "") == kWorkerContainer) return one;
  }
  return nullptr;
}

}  // namespace

bool WorkerPod::is_stranded(Timestamp now_ms) const {
  constexpr int64_t kSilenceMs = 120'000;
  if (is_deleting) return ends_ms >= 0 && now_ms - ends_ms >= kSilenceMs;
  return !is_ready && obstacle == plan::Obstacle::none && !has_ended && !node.empty() &&
         now_ms - since_ms >= kSilenceMs;
}

Worker worker_in(const kube::Object& pod, const api::KafkaConnect& connect, bool is_local) {
  plan::PodFacts facts = controller::facts_of_pod(pod);
  Worker worker{.pod = facts.name,
                .uid = facts.uid,
                .id = is_local ? "127.0.0.1:" + std::to_string(facts.local_ports[std::string(kRestPortName)])
                               : facts.name + "." + workers_domain(connect) + ":" + std::to_string(kRestPort),
                .is_ready = facts.is_ready && !facts.is_deleting,
                .ready_ms = facts.since_ms,
                .secret_hashes = secret_hashes_in(pod.annotation(kWorkerCredentials))};
  for (const Json& container : pod.at({"status", "containerStatuses"})) {
    if (container.value("name", "") != kWorkerContainer) continue;
    worker.started_ms = kube::time_of(kube::text_at(container, {"state", "running", "startedAt"})).value_or(0);
  }
  return worker;
}

WorkerPod worker_pod_of(const kube::Object& pod, const Worker& worker, const std::string& mount_failure,
                        const Redactor& redactor) {
  Json container = decisive_container(pod), reduced = pod.json();
  const kube::Object status(container.is_null() ? Json::object() : container);
  // facts_of_pod() cuts what a process has written, so that must be redacted first.
  for (const char* const state : {"state", "lastState"}) {
    const std::string log = status.text_at({state, "terminated", "message"});
    if (!log.empty()) container[state]["terminated"]["message"] = telling_line(log, redactor);
  }
  if (!container.is_null()) reduced["status"]["containerStatuses"] = Json::array({container});
  WorkerPod made{controller::facts_of_pod(kube::Object(std::move(reduced))), worker.id, pod.annotation(kWorkerRevision),
                 pod.annotation(kWorkerCredentials), pod.annotation(kWorkerExactlyOnce)};
  for (const Json& other : pod.at({"status", "containerStatuses"})) {
    const bool holds_back = status.json().value("ready", false) && !other.value("ready", true);
    if (holds_back && !made.is_deleting) made.obstacle = plan::Obstacle::not_ready;
  }
  if (!mount_failure.empty()) made.trouble = mount_failure;
  const bool has_not_begun = made.obstacle == plan::Obstacle::refused || made.obstacle == plan::Obstacle::not_begun;
  made.lacks_image_volumes = has_not_begun && has_plugin_volumes(pod.json()) &&
                             status.text_at({"state", "waiting", "reason"}).find("Pull") == std::string::npos &&
                             blames_image_volumes(made.trouble);
  if (const std::string name = status.text_at({"name"}); !name.empty() && name != kWorkerContainer) {
    made.trouble.insert(0, "init container " + name + ": ");
    if (made.crash) made.crash->cause.insert(0, "init container " + name + ": ");
  }
  return made;
}

}  // namespace millrace::kafka_connect
