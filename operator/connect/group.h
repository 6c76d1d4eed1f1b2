#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/http/tls_contexts.h"
#include "operator/api/kafka_connect.h"
#include "operator/desired/desired.h"
#include "operator/desired/secret.h"
#include "operator/plan/plan.h"

// A group of workers as one reconciliation has observed it.
namespace millrace::kafka_connect {

struct Settings {
  desired::Defaults defaults;
  std::string kafka_home{};  // On the local backend, workers run the jars in its folder libs. "": they cannot run
};

// No two groups of a cluster may share any of these.
struct GroupNames {
  std::string id;
  std::string config_topic;
  std::string offset_topic;
  std::string status_topic;

  std::array<std::string, 3> topics() const { return {config_topic, offset_topic, status_topic}; }
  bool has_topic(const std::string& name) const { return std::ranges::count(topics(), name) > 0; }
};

struct Worker {
  std::string pod;
  std::string uid;
  std::string id;          // HOST:PORT, which Kafka Connect reports as worker_id and serves its API at
  bool is_ready = false;   // false while the pod is being deleted
  Timestamp ready_ms = 0;  // since when
  std::map<std::string, std::string> secret_hashes{};  // of the Secrets that it was created with, by name
  Timestamp started_ms = 0;                            // of its process, by the clock of its node
};

struct Group {
  api::KafkaConnect connect;                 // `config` is what new workers get, also after a rollback
  std::optional<api::KafkaCluster> cluster;  // none: it is missing or invalid, or does not admit the namespace
  GroupNames names;                          // empty while the group is refused its names
  std::string principal;                     // such as User:etl; "" while it is unknown
  std::vector<std::string> credentials;      // the passwords and keys of the workers themselves
  std::vector<Worker> workers;               // ascending by ordinal
  http::TlsContext tls;                      // for the REST API; null: it has no TLS
  bool is_exactly_once = false;
  std::chrono::milliseconds rebalance_delay{0};  // scheduled.rebalance.max.delay.ms
};

// The Secrets of spec.secrets that exist, by name.
using Secrets = std::map<std::string, desired::SecretData>;

using plan::stalled;
using plan::waiting;

}  // namespace millrace::kafka_connect
