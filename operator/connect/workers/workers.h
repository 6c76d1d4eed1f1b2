#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/connect/group.h"
#include "operator/connect/kafka/facts.h"
#include "operator/connect/rest/client.h"
#include "operator/connect/rest/redactor.h"
#include "operator/connect/workers/credentials.h"
#include "operator/controller/engine/kind.h"
#include "operator/kube/client.h"
#include "operator/plan/observed.h"

namespace millrace::kafka_connect {

// What the API server knows about a group.
struct WorkersObserved {
  std::optional<plan::Condition> fault;  // Ready, if the objects cannot be computed or must not be applied
  bool must_stop = false;                // because of that fault, no worker may run
  std::vector<kube::Object> owned;
  std::vector<kube::Object> pods;  // in the order of Group::workers
  WorkersRecord record;
  WorkerLogin login;
  bool is_starting = false;                       // The group asks for workers, and has none.
  std::optional<plan::Condition> start_obstacle;  // read if it is starting
  // From Events. Each pod would cost a request, so only the first one without its volumes is explained.
  std::string why_no_pod;
  size_t unmounted_pod = 0;
  std::string mount_failure;

  // There is at most one of each kind.
  std::optional<kube::Object> find(std::string_view kind) const;
};

// What a reconciliation has learned since Workers::observe().
struct Responses {
  const Secrets& secrets;
  const Result<Connectors>& connectors;  // or why no worker has answered, already redacted
  const std::string& version;            // of a ready worker; "" if it is unknown
  const KafkaFacts& kafka;
  const Redactor& redactor;
};

struct WorkersReport {
  api::KafkaConnectStatus status;  // The caller adds the version, the plugins and the connectors.
  plan::Plan plan;                 // without the status
  bool is_rolling = false;         // Workers are being replaced, so a plugin or a property may be about to arrive.
};

// Observes and plans the workers of one KafkaConnect. For one thread. Invariants:
//
// - The names, the record, the files and the StatefulSet are written in this order, and pods are deleted last, so that
//   the operator can stop after any write.
// - At most one ready worker restarts at a time.
// - Anything that users must correct is a condition, and not an error.
class Workers {
 public:
  explicit Workers(const Settings& settings) : settings_(settings) {}

  // Errors: those of kube::Client.
  Result<Group> observe(const controller::Pass& pass, const api::KafkaConnect& connect);
  // Follows observe(). Pure. In `group`, the workers that are about to restart are no longer ready.
  Result<WorkersReport> plan(const controller::Context& context, Group& group, const Responses& responses) const;
  // Follows observe(). For a comparison with Worker::secret_hashes.
  std::string hash_of(const desired::SecretData& secret) const { return hash_of_secret(keys_, secret); }

 private:
  class Planner;
  // Also sets the cluster, the names and the workers of `group`, which has its KafkaConnect.
  Result<WorkersObserved> read_objects(const controller::Pass& pass, Group& group) const;
  Status read_keys(const api::KafkaConnect& connect, Timestamp now_ms);

  const Settings& settings_;
  api::KafkaConnect specified_;  // Group::connect may have other properties
  WorkersObserved seen_;
  std::string last_record_;  // replaces a deleted ConfigMap
  RestKeys keys_;
  bool are_keys_stored_ = false;
  http::TlsContext tls_;  // for keys_
  controller::AppliedObjects applied_;
};

}  // namespace millrace::kafka_connect
