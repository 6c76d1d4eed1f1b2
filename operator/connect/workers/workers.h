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
#include "operator/kube/client.h"
#include "operator/plan/observed.h"

namespace millrace::kafka_connect {

// What a reconciliation has learned since Workers::observe().
struct Evidence {
  const Secrets& secrets;
  const Result<Connectors>& connectors;  // or why no worker has answered, already redacted
  const std::string& version;            // of a ready worker; "" if it is unknown
  const KafkaFacts& kafka;
  const Redactor& redactor;
};

struct WorkersReport {
  api::KafkaConnectStatus status;  // The caller adds the version, the plugins and the connectors.
  plan::Plan plan;                 // Conditions with Ready first, notes for Events, and check_again. It has no steps.
  bool is_rolling = false;         // Workers are being replaced, so a plugin or a property may be about to arrive.
};

// Runs the workers of one KafkaConnect. For one thread. Errors: those of kube::Client. Anything that users must
// correct is a condition instead.
class Workers {
 public:
  // The arguments must outlive this object.
  Workers(kube::Client& kube, const Clock& clock, const Settings& settings);

  // Only reads. `others` are all other KafkaConnects of the same cluster, as their watch has reported them.
  Result<Group> observe(const api::KafkaConnect& connect, const std::vector<kube::Object>& others);
  // Follows observe(). Applies the objects that differ, and restarts at most one ready worker. If it has to write the
  // status first, it updates group.connect.object.
  Result<WorkersReport> reconcile(Group& group, const Evidence& evidence);
  // Follows observe(). For a comparison with Worker::secret_hashes.
  std::string hash_of(const desired::SecretData& secret) const;

 private:
  class Reconciliation;

  Status read_keys(const api::KafkaConnect& connect);

  kube::Client& kube_;
  const Clock& clock_;
  const Settings& settings_;
  api::KafkaConnect specified_;  // Group::connect may have other properties
  WorkersObserved seen_;
  std::string last_record_;  // replaces a deleted ConfigMap
  RestKeys keys_;
  bool are_keys_stored_ = false;
  http::TlsContext tls_;  // for keys_
  std::map<kube::ObjectKey, plan::Applied> applied_;
};

}  // namespace millrace::kafka_connect
