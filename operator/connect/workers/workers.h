#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/connect/group.h"
#include "operator/connect/kafka/facts.h"
#include "operator/connect/rest/client.h"
#include "operator/connect/rest/redactor.h"
#include "operator/connect/workers/observed.h"
#include "operator/connect/workers/rest_keys.h"
#include "operator/controller/engine/kind.h"
#include "operator/kube/client.h"
#include "operator/plan/observed.h"

namespace millrace::kafka_connect {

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
  std::string hash_of(const desired::SecretData& secret) const;

 private:
  class Planner;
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
