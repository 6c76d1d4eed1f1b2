#include "operator/connect/workers/workers_state.h"

#include <algorithm>

#include "broker/base/printable.h"
#include "operator/kube/text_hash.h"

namespace millrace::kafka_connect {

namespace {

bool tells_of_outage(const std::string& trace) {
  for (const char* const status :
       {"java.net.ConnectException", "java.net.NoRouteToHostException", "java.net.SocketException",
        "java.net.UnknownHostException", "TimeoutException", "RetriableException"}) {
    if (trace.find(status) != std::string::npos) return true;
  }
  return false;
}

TaskStatus status_of_instance(const Instance& instance, const std::vector<WorkerPod>& pods) {
  TaskStatus status;
  for (const WorkerPod& pod : pods) {
    if (pod.id != instance.worker_id || !pod.serves()) continue;
    status.revision = pod.revision;
    status.is_running = instance.state == "RUNNING";
    status.has_failed = instance.state == "FAILED";
  }
  status.is_cut_off = status.has_failed && tells_of_outage(instance.trace);
  return status;
}

}  // namespace

bool WorkersState::has_all_pods() const {
  return std::ranges::count_if(pods, [&](const WorkerPod& pod) { return pod.ordinal < replicas; }) == replicas;
}

bool WorkersState::is_complete() const {
  return has_all_pods() && std::ranges::all_of(pods, [&](const WorkerPod& pod) {
           return (pod.serves() && pod.ordinal < replicas) || pod.is_stranded(now_ms);
         });
}

bool WorkersState::awaits_credentials() const {
  return std::ranges::any_of(pods,
                             [&](const WorkerPod& pod) { return pod.serves() && pod.credentials != credentials; });
}

Timestamp WorkersState::last_ready_ms() const {
  Timestamp last = 0;
  for (const WorkerPod& pod : pods) {
    if (pod.serves()) last = std::max(last, pod.since_ms);
  }
  return last;
}

std::vector<TaskStatus> task_statuses(const Connectors& connectors, const std::vector<WorkerPod>& pods,
                                      const RestKeys& keys, const Redactor& redactor) {
  std::vector<TaskStatus> statuses;
  for (const auto& entry : connectors) {
    const std::string& name = entry.first;
    std::string config = name;
    for (const auto& [key, value] : entry.second.config) config.append("\n").append(key).append("=").append(value);
    const std::string hash = keys.keyed_hash(config);
    const auto add = [&](const Instance& instance, const std::string& id) {
      if (instance.state == "PAUSED" || instance.state == "STOPPED" || statuses.size() >= kWatchedTasksMax) return;
      TaskStatus& status = statuses.emplace_back(status_of_instance(instance, pods));
      status.mark = kube::text_hash(name).append(id).append(":").append(hash);
      status.connector = name;
      if (status.is_running) return;
      if (!id.empty()) status.words.append("task ").append(id).append(" of ");
      status.words.append("connector ").append(printable(name.substr(0, Redactor::kLineBytesMax)));
      if (status.has_failed) status.words.append(" (").append(redactor.cause(instance.trace)).append(")");
    };
    add(entry.second.instance, "");
    for (const Instance& task : entry.second.tasks) add(task, std::to_string(task.id));
  }
  return statuses;
}

}  // namespace millrace::kafka_connect
