#include "cli/local/progress.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/base/printable.h"
#include "cli/local/local_workers.h"
#include "cli/objects/manifests.h"
#include "cli/output/views.h"
#include "operator/api/kafka_connector.h"

namespace millrace::cli {

namespace {

// These reasons last until the manifest or something else outside the operator changes.
constexpr std::string_view kCannotScaleDown = "CannotScaleDown";  // all other changes to the cluster are still applied
constexpr std::array<std::string_view, 23> kRefusals{
    "NotSupported",          "InvalidSpec",      "KafkaRefused",       "PartitionsCannotShrink", "InternalTopic",
    "TopicExists",           "TopicNameTaken",   "ClusterNotFound",    "NamespaceNotAllowed",    "TooFewBrokers",
    "MissingVoters",         kCannotScaleDown,   "GroupNameTaken",     "NameNotAllowed",         "MirrorNameTaken",
    "InvalidClientSettings", "SecretNotFound",   "FeatureLevelTooLow", "Incompatible",           "InvalidSchema",
    "SubjectTaken",          "RegistryDisabled", "TooManyMirrors"};

std::string words_for(const kube::Object& object) { return object.kind() + " " + object.name(); }

constexpr int64_t kWorkerRestartsMax = 3;

// Whether waiting does not help this KafkaConnect or KafkaConnector.
bool connect_needs_correction(kube::Client& kube, const kube::Object& object) {
  const std::optional<ConditionView> ready = ready_of(object);
  if (!ready) return false;
  const kube::Json* const stalled = object.condition("Stalled");
  if ((stalled != nullptr && stalled->value("status", "") == "True") || ready->reason == "ReconciliationPaused")
    return true;
  if (object.kind() == "KafkaConnect") {
    const Result<int64_t> restarts = worker_restarts(kube, object.key());
    return object.number_at({"spec", "replicas"}, 1) == 0 || ready->reason == "ClusterNotFound" ||
           ready->reason == "SecretNotFound" || (restarts && *restarts >= kWorkerRestartsMax);
  }
  for (const char* reason : {"ConnectorFailed", "TasksFailed", "InvalidConfig", "SecretKeyNotFound"}) {
    if (ready->reason == reason) return true;
  }
  const Result<kube::Object> connect = kube.get(api::connect_of(object));
  return !connect || connect_needs_correction(kube, *connect);
}

}  // namespace

bool needs_workers(const kube::Object& object) { return object.kind().starts_with("KafkaConnect"); }

Result<Standing> standing_of(kube::Client& kube, const std::vector<api::Manifest>& manifests) {
  Standing standing;
  size_t ready = 0;
  size_t gone = 0;
  bool cluster_is_refused = false;
  for (const api::Manifest& manifest : manifests) {
    const Result<kube::Object> found = kube.get(manifest.object.key());
    if (!found && found.error().code != Errc::not_found) return found.error();
    if (!found) {
      ++gone;
      continue;
    }
    const kube::Object& object = *found;
    const std::optional<ConditionView> condition = ready_of(object);
    if (object.kind() == "Secret" || (condition && condition->status == "True")) {
      ++ready;
      continue;
    }
    const bool refused =
        condition && (std::find(kRefusals.begin(), kRefusals.end(), condition->reason) != kRefusals.end() ||
                      (needs_workers(object) && connect_needs_correction(kube, object)));
    if (refused) {
      standing.is_refused = true;
      cluster_is_refused =
          cluster_is_refused || (object.kind() == "KafkaCluster" && condition->reason != kCannotScaleDown);
      standing.refusals.push_back(words_for(object) + ": " + condition->message);
    }
    if (standing.now.empty() && !refused) {
      standing.now = words_for(object) + ": " +
                     (condition && !condition->message.empty() ? printable(condition->message) : "starting");
    }
  }
  const size_t wanted = manifests.size() - gone;
  standing.is_ready = ready == wanted;
  // While other objects still progress, a refusal may be temporary, because objects start in any order. A refused
  // cluster is final: nothing becomes ready without it.
  if (!standing.now.empty() && !cluster_is_refused) standing.is_refused = false;
  standing.now = std::to_string(ready) + "/" + std::to_string(wanted) + " ready" +
                 (gone == 0 ? "" : ", " + std::to_string(gone) + " deleted") +
                 (standing.now.empty() ? "" : "; " + standing.now);
  return standing;
}

bool apply_when_gone(kube::Client& kube, std::vector<api::Manifest>& leaving) {
  std::erase_if(leaving, [&](const api::Manifest& manifest) {
    const Result<kube::Object> object = kube.get(manifest.object.key());
    if (object) return !object->is_deleting();  // another client applied it
    return object.error().code == Errc::not_found && kube.apply(manifest.object, kManager).has_value();
  });
  return leaving.empty();
}

Status forget_readiness(kube::Client& kube) {
  for (const std::string_view kind : {"KafkaCluster", "KafkaTopic", "KafkaGroup", "KafkaMirror", "KafkaSchema",
                                      "KafkaConnect", "KafkaConnector", "Pod"}) {
    TRY_ASSIGN(const std::vector<kube::Object> objects, kube.list(kind, "", {}));
    for (const kube::Object& object : objects) {
      if (!object.has({"status", "conditions"})) continue;
      kube::Json status = object.json()["status"];
      kube::Json others = kube::Json::array();
      for (const kube::Json& condition : status["conditions"]) {
        const std::string type = condition.value("type", "");
        if (type != "Ready" && type != "Available") others.push_back(condition);
      }
      if (others.empty()) {
        status.erase("conditions");
      } else {
        status["conditions"] = std::move(others);
      }
      if (kind == "Pod") status = kube::Json::object();
      TRY(kube.update_status(object.with_status(std::move(status))));
    }
  }
  return ok();
}

void ProgressLine::show(const std::string& line) {
  if (line == shown_) return;
  if (world_.is_terminal) {
    world_.out << "\r\x1b[K" << line << std::flush;
  } else {
    world_.out << line << std::endl;
  }
  shown_ = line;
}

void ProgressLine::finish() {
  if (world_.is_terminal && !shown_.empty()) world_.out << std::endl;
  shown_.clear();
}

}  // namespace millrace::cli
