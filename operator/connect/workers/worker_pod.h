#pragma once

#include <string>

#include "operator/connect/group.h"
#include "operator/connect/rest/redactor.h"
#include "operator/plan/observed.h"

// What a pod says about its worker. Pure.
namespace millrace::kafka_connect {

// Its texts are redacted.
struct WorkerPod : plan::PodFacts {
  std::string id;  // Worker::id
  // The annotations of blueprint.h.
  std::string revision;
  std::string credentials;
  std::string exactly_once;
  bool lacks_image_volumes = false;  // its node cannot mount them

  bool serves() const { return is_ready && !is_deleting; }
  // Whether its node has not answered for minutes. Other workers have its tasks by then.
  bool is_stranded(Timestamp now_ms) const;
};

Worker worker_in(const kube::Object& pod, const api::KafkaConnect& connect, bool is_local);
// `mount_failure` is from the pod's Events, or "".
WorkerPod worker_pod_of(const kube::Object& pod, const Worker& worker, const std::string& mount_failure,
                        const Redactor& redactor);

}  // namespace millrace::kafka_connect
