#include "operator/controller/reconcile/schema_pass.h"

#include <nlohmann/json.hpp>

#include "broker/base/printable.h"
#include "broker/schemas/client/references.h"
#include "broker/schemas/client/transports.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/observe/rivals.h"
#include "operator/controller/reconcile/subject_rules.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::controller {
namespace {

class SchemaPass {
 public:
  using Next = Result<std::chrono::milliseconds>;

  SchemaPass(const SchemaPassContext& context, const api::KafkaSchema& schema)
      : context_(context),
        cluster_(context.scope.cluster),
        schema_(schema),
        subject_(schema.subject),
        object_(schema.object),
        status_(api::schema_status_of(object_)) {
    status_.latest_version.reset();
  }

  Next keep() {
    Obstacle found = cluster_obstacle();
    if (!found) found = name_obstacle();
    if (found) return tell(*found);
    TRY_ASSIGN(const std::optional<kube::Object> rival, first_rival(Duration::max()));
    if (rival && has_precedence(*rival, object_)) {
      return tell(stand_back("SubjectTaken", "subject " + subject_ + " already belongs to " + rival->key().to_string() +
                                                 ". Delete one of the two KafkaSchemas; the subject stays"));
    }
    TRY(take_subject());
    found = keep_level();
    return tell(found ? *found : keep_version());
  }

  Next end() {
    if (!object_.has_finalizer(kFinalizer)) return plan::kResync;
    if (!deletes() || !status_.id || has_no_cluster()) return let_go();
    TRY_ASSIGN(const bool is_going, is_cluster_going(context_.kube, schema_.cluster));
    TRY_ASSIGN(const bool is_uninstalled, is_kind_going(context_.kube, "kafkaschemas.millrace.dev"));
    if (is_going || is_uninstalled) return let_go();
    Obstacle found = cluster_obstacle();
    if (!found) found = name_obstacle();
    if (!found) {
      TRY_ASSIGN(const std::optional<kube::Object> heir, first_rival(kListKeptForHeirs));
      if (!heir) found = delete_subject();
    }
    if (!found) return let_go();
    const Timestamp since = kube::time_of(object_.text_at({"metadata", "deletionTimestamp"})).value_or(0);
    if (!found->needs_user && std::chrono::milliseconds(context_.now_ms - since) < kSubjectDeletionMax) {
      TRY(tell(*found));
      return kRetry;
    }
    note({true, "Retained", "subject " + subject_ + " was not deleted: " + found->message});
    return let_go();
  }

 private:
  using Obstacle = std::optional<plan::Condition>;  // why the resource is not ready
  static constexpr std::string_view kFinalizer = "millrace.dev/schema";
  static constexpr std::chrono::milliseconds kRetry{2'000};
  static constexpr size_t kMessageBytesMax = 8'000;

  static plan::Condition waiting(const char* reason, const std::string& message) {
    return {std::string(plan::kReady), plan::ConditionStatus::no, reason, message};
  }
  static plan::Condition stalled(const char* reason, const std::string& message) {
    return {std::string(plan::kReady), plan::ConditionStatus::no, reason, message, true};
  }
  plan::Condition stand_back(const char* reason, const std::string& message) {
    status_ = {};
    return stalled(reason, message);
  }
  plan::Condition unanswered(const std::string& why) const {
    return waiting("WaitingForCluster",
                   "the schema registry of KafkaCluster " + schema_.cluster.name + " does not answer yet: " + why);
  }
  // For an error of schema_client::Client.
  plan::Condition refused(const Error& error) const {
    switch (error.code) {
      case Errc::conflict:
        return stalled("Incompatible", error.context);
      case Errc::invalid_argument:
        return stalled("InvalidSchema", error.context);
      case Errc::permission_denied:
        return stalled("KafkaRefused", error.context);
      case Errc::policy_violation:
        return waiting("RegistryReadOnly", error.context);
      case Errc::in_use:
        return waiting("StillReferenced", error.context);
      case Errc::unsupported_version:
        return unanswered("a broker has not restarted with the registry, or its release has none");
      default:
        return unanswered(error.context);
    }
  }

  bool deletes() const { return schema_.deletion_policy != api::DeletionPolicy::retain; }
  bool has_no_cluster() const {
    return cluster_.state == plan::ClusterState::absent || cluster_.state == plan::ClusterState::deleting;
  }
  schema_client::Client registry() const { return schema_client::over_kafka(*kafka_); }

  // Sets kafka_ if there is no obstacle.
  Obstacle cluster_obstacle() {
    const std::string cluster = schema_.cluster.to_string();
    if (has_no_cluster()) return waiting("ClusterNotFound", cluster + " does not exist");
    if (cluster_.is_invalid) return unanswered(cluster_.trouble);
    if (!cluster_.admits(schema_.cluster, schema_.name_space)) {
      return stand_back("NamespaceNotAllowed", cluster + " accepts no schemas from namespace " + schema_.name_space +
                                                   ": add that namespace to spec.topicNamespaces of the cluster");
    }
    if (!cluster_.has_schema_registry) {
      return stalled("RegistryDisabled", cluster + " runs no schema registry: add `schemaRegistry: {}` to its spec");
    }
    if (cluster_.state != plan::ClusterState::reachable) return unanswered(cluster_.trouble);
    Result<LentKafka> lent = context_.clients.of(schema_.cluster, cluster_.bootstrap);
    if (!lent) return unanswered(lent.error().to_string());
    kafka_ = *std::move(lent);
    return std::nullopt;
  }

  Result<std::string> topic_owner(const std::string& subject) const {
    if (cluster_.topic_namespaces.empty()) return std::string();
    return owner_of_topic(*kafka_, topic_of_subject(subject));
  }

  // No ACL applies to the operator, so it must keep the namespaces apart itself.
  Obstacle name_obstacle() {
    const Result<std::string> owner = topic_owner(subject_);
    if (!owner) return unanswered(owner.error().to_string());
    owner_ = *owner;
    const std::string why = why_subject_is_refused(schema_.cluster, cluster_, {schema_.name_space, subject_, owner_});
    if (why.empty()) return std::nullopt;
    return stand_back("NameNotAllowed", "the subject cannot be " + subject_ + ": " + why);
  }

  // A reference would reveal the schema of another team, and prevent its deletion.
  Obstacle reference_obstacle(const api::SchemaReference& reference) const {
    const std::string target = schema_client::referenced_subject(subject_, reference.subject);
    const Result<std::string> owner = topic_owner(target);
    if (!owner) return unanswered(owner.error().to_string());
    const std::string why = why_subject_is_refused(schema_.cluster, cluster_, {schema_.name_space, target, *owner});
    if (why.empty()) return std::nullopt;
    return stalled("NameNotAllowed", "the schema cannot reference subject " + target + ": " + why);
  }

  Obstacle write_obstacle() const {
    if (cluster_.is_paused) {
      return waiting("ClusterPaused", "the subject stays as it is while annotation " + std::string(desired::kPaused) +
                                          " of KafkaCluster " + schema_.cluster.name + " is true");
    }
    // A new schema would take an ID of the source. The brokers prevent that once they have the mirror.
    if (const std::string mirror = context_.mirrors.coming_import(*kafka_, schema_.cluster); !mirror.empty())
      return waiting("WaitingForMirror", "mirror " + mirror + " is about to import the schemas of its source");
    // The first write creates the registry's topic, and a mirror could then no longer copy that of its source.
    api::KafkaTopic topic;
    topic.cluster = schema_.cluster;
    topic.topic = plan::kSchemasTopic;
    const auto described = kafka_->describe_topic(topic.topic);
    if (!described) return unanswered(described.error().to_string());
    if (*described) return std::nullopt;
    plan::TopicObserved observed;
    context_.mirrors.observe(*kafka_, cluster_, topic, observed);
    if (!observed.mirrors_trouble.empty()) return unanswered(observed.mirrors_trouble);
    if (!observed.mirror) return std::nullopt;
    return waiting("WaitingForMirror", "mirror " + observed.mirror->name + " may copy the schemas of its source");
  }

  Result<std::optional<kube::Object>> first_rival(Duration list_age_max) const {
    TRY(list_where_needed(context_.kube, context_.index, context_.scope, list_age_max));
    return find_rival(context_.kube, context_.index, object_, [this](const std::string& name_space) {
      return cluster_.admits(schema_.cluster, name_space) &&
             why_subject_is_refused(schema_.cluster, cluster_, {name_space, subject_, owner_}).empty();
    });
  }

  Status take_subject() {
    if (object_.has_finalizer(kFinalizer) != deletes()) {
      TRY_ASSIGN(object_, context_.kube.update(deletes() ? object_.with_finalizer(kFinalizer)
                                                         : object_.without_finalizer(kFinalizer)));
    }
    status_.subject = subject_;
    if (!schema_.compatibility || status_.compatibility) return ok();
    status_.compatibility = schema_.compatibility;
    TRY_ASSIGN(object_, write_status(context_.kube, object_, api::to_json(status_)));
    return ok();
  }

  Obstacle keep_level() {
    if (!status_.compatibility) return std::nullopt;
    const std::string wanted = schema_.compatibility.value_or("");
    const Result<std::string> level = schema_client::read_own_level(registry(), subject_);
    if (!level) return refused(level.error());
    if (*level != wanted) {
      if (Obstacle found = write_obstacle()) return found;
      if (const Status set = schema_client::write_level(registry(), subject_, wanted); !set)
        return refused(set.error());
      note({false, "CompatibilityChanged", "the level is now " + schema_.compatibility.value_or("the default")});
    }
    status_.compatibility = schema_.compatibility;
    return std::nullopt;
  }

  plan::Condition keep_version() {
    schema_client::Definition wanted{schema_.type, schema_.text};
    for (const api::SchemaReference& one : schema_.references) {
      if (const Obstacle found = reference_obstacle(one)) return *found;
      wanted.references.push_back({one.name, one.subject, one.version.value_or(schema_client::kLatest)});
    }
    if (const Status pinned = schema_client::pin_references(registry(), subject_, wanted); !pinned) {
      const Error& error = pinned.error();
      return error.code == Errc::not_found ? waiting("WaitingForReference", error.context) : refused(error);
    }
    const auto known = schema_client::find_version(registry(), subject_, wanted, schema_.normalize);
    if (!known) return refused(known.error());
    if (*known) return registered_as(**known);
    if (const Obstacle found = write_obstacle()) return *found;
    const auto added = schema_client::register_version(registry(), subject_, wanted, schema_.normalize);
    if (!added) return refused(added.error());
    note({false, "Registered",
          "version " + std::to_string(added->version) + " has the ID " + std::to_string(added->id)});
    return registered_as(*added);
  }

  plan::Condition registered_as(const schema_client::Entry& entry) {
    status_.id = entry.id;
    status_.version = entry.version;
    const auto latest = schema_client::read_version(registry(), subject_, schema_client::kLatest);
    if (!latest) return refused(latest.error());
    status_.latest_version = latest->version;
    if (latest->version <= entry.version)
      return {std::string(plan::kReady), plan::ConditionStatus::yes, "UpToDate", ""};
    return {std::string(plan::kReady), plan::ConditionStatus::yes, "NotLatest",
            "the schema is version " + std::to_string(entry.version) +
                ", but clients that ask for the latest one get " + std::to_string(latest->version) +
                ". To go back, delete the later versions with `millrace schema delete`"};
  }

  Obstacle delete_subject() const {
    if (Obstacle found = write_obstacle()) return found;
    const Result<kube::Json> deleted = registry().send({"DELETE", schema_client::subject_path(subject_)});
    if (!deleted && deleted.error().code != Errc::not_found) return refused(deleted.error());
    const Status reset = status_.compatibility ? schema_client::write_level(registry(), subject_, "") : ok();
    return reset ? Obstacle() : refused(reset.error());
  }

  Next let_go() const {
    TRY(context_.kube.update(object_.without_finalizer(kFinalizer)));
    return plan::kResync;
  }

  // Each character that is cut in two becomes escapes, so the text stays UTF-8.
  static std::string cut(const std::string& text, size_t bytes) {
    return text.size() <= bytes ? text : printable(text.substr(0, bytes)) + " ...";
  }

  void note(plan::Note event) const {
    constexpr size_t kEventBytesMax = 900;
    event.message = cut(printable(event.message), kEventBytesMax);
    write_event(context_.kube, object_, event, context_.now_ms);
  }

  Next tell(plan::Condition ready) const {
    ready.message = cut(ready.message, kMessageBytesMax);
    const bool ends_soon = ready.reason.starts_with("WaitingFor");
    const plan::Plan plan{.conditions = {std::move(ready)}};
    TRY(write_status(context_.kube, object_, composed_status(object_, api::to_json(status_), plan, context_.now_ms)));
    return ends_soon ? kRetry : plan::kResync;
  }

  const SchemaPassContext& context_;
  const ClusterView& cluster_;
  const api::KafkaSchema& schema_;
  const std::string& subject_;
  kube::Object object_;  // with the writes of this pass
  api::KafkaSchemaStatus status_;
  LentKafka kafka_;
  std::string owner_;  // of the subject's topic
};

}  // namespace

Result<std::chrono::milliseconds> reconcile_schema(const SchemaPassContext& context, const api::KafkaSchema& schema) {
  SchemaPass pass(context, schema);
  return schema.is_deleting ? pass.end() : pass.keep();
}

}  // namespace millrace::controller
