#include "operator/connect/workers/scene.h"

#include <algorithm>

#include "broker/base/printable.h"
#include "operator/kube/text_hash.h"

namespace millrace::kafka_connect {

namespace {

bool tells_of_outage(const std::string& trace) {
  for (const char* const sign :
       {"java.net.ConnectException", "java.net.NoRouteToHostException", "java.net.SocketException",
        "java.net.UnknownHostException", "TimeoutException", "RetriableException"}) {
    if (trace.find(sign) != std::string::npos) return true;
  }
  return false;
}

TaskSign sign_of_instance(const Instance& instance, const std::vector<WorkerPod>& pods) {
  TaskSign sign;
  for (const WorkerPod& pod : pods) {
    if (pod.id != instance.worker_id || !pod.serves()) continue;
    sign.revision = pod.revision;
    sign.is_running = instance.state == "RUNNING";
    sign.has_failed = instance.state == "FAILED";
  }
  sign.is_cut_off = sign.has_failed && tells_of_outage(instance.trace);
  return sign;
}

}  // namespace

bool WorkersScene::has_all_pods() const {
  return std::count_if(pods.begin(), pods.end(), [&](const WorkerPod& pod) { return pod.ordinal < replicas; }) ==
         replicas;
}

bool WorkersScene::is_complete() const {
  return has_all_pods() && std::all_of(pods.begin(), pods.end(), [&](const WorkerPod& pod) {
           return (pod.serves() && pod.ordinal < replicas) || pod.is_stranded(now_ms);
         });
}

bool WorkersScene::awaits_credentials() const {
  return std::any_of(pods.begin(), pods.end(),
                     [&](const WorkerPod& pod) { return pod.serves() && pod.credentials != credentials; });
}

Timestamp WorkersScene::last_ready_ms() const {
  Timestamp last = 0;
  for (const WorkerPod& pod : pods) {
    if (pod.serves()) last = std::max(last, pod.since_ms);
  }
  return last;
}

std::vector<TaskSign> task_signs(const Connectors& connectors, const std::vector<WorkerPod>& pods, const RestKeys& keys,
                                 const Redactor& redactor) {
  std::vector<TaskSign> signs;
  for (const auto& entry : connectors) {
    const std::string& name = entry.first;
    std::string config = name;
    for (const auto& [key, value] : entry.second.config) config.append("\n").append(key).append("=").append(value);
    const std::string hash = keys.keyed_hash(config);
    const auto add = [&](const Instance& instance, const std::string& id) {
      if (instance.state == "PAUSED" || instance.state == "STOPPED" || signs.size() >= kWatchedTasksMax) return;
      TaskSign& sign = signs.emplace_back(sign_of_instance(instance, pods));
      sign.mark = kube::text_hash(name).append(id).append(":").append(hash);
      sign.connector = name;
      if (sign.is_running) return;
      if (!id.empty()) sign.words.append("task ").append(id).append(" of ");
      sign.words.append("connector ").append(printable(name.substr(0, Redactor::kLineBytesMax)));
      if (sign.has_failed) sign.words.append(" (").append(redactor.cause(instance.trace)).append(")");
    };
    add(entry.second.instance, "");
    for (const Instance& task : entry.second.tasks) add(task, std::to_string(task.id));
  }
  return signs;
}

}  // namespace millrace::kafka_connect
