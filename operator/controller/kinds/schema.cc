// A KafkaSchema registers one version of a subject, and sets its compatibility level. Invariants:
//
// - It writes to the registry only if the level differs or the schema is missing. A standby whose read-only registry
//   has both is therefore ready.
// - status.compatibility is written before the registry gets the level.
// - Only deletionPolicy Delete needs a finalizer. It deletes only a subject in which this resource has a version.

#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/schemas/client/references.h"
#include "broker/schemas/client/transports.h"
#include "operator/api/kafka_group.h"
#include "operator/api/kafka_schema.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/controller/observe/observe.h"
#include "operator/kube/time.h"

namespace millrace::controller {

namespace {

using plan::Plan;
using Obstacle = std::optional<plan::Condition>;  // why the resource is not ready
namespace registry = schema_client;

constexpr std::chrono::milliseconds kCheckRegistry{2'000};
// A deleted KafkaSchema waits this long for a registry that refuses the deletion, and then leaves the subject.
constexpr Timestamp kSubjectDeletionMsMax = 60'000;

struct SchemaObserved {
  std::string topic_owner;  // "": none
  Obstacle refusal;         // of the subject
  std::string level;        // read if the resource has set one, or asks for one
  Obstacle references;
  registry::Definition definition;  // with the versions of its references
  std::optional<registry::Entry> version;
  int32_t latest = 0;
  Obstacle mirror;  // read if the registry needs a change
};

// The default context can be named or left out.
std::string plain_subject(const std::string& subject) {
  const auto [context, name] = registry::parts_of(subject);
  return context.empty() ? std::string(name) : subject;
}

std::string subject_of(const kube::Object& schema) { return plain_subject(api::name_in_kafka(schema)); }

// The subject's name without its context, and without -key or -value. The topic need not exist.
std::string topic_of_subject(const std::string& subject) {
  const std::string_view name = registry::parts_of(subject).name;
  const bool has_suffix = name.ends_with("-key") || name.ends_with("-value");
  return std::string(has_suffix ? name.substr(0, name.rfind('-')) : name);
}

// No ACL applies to the operator, so it must keep the namespaces apart itself. The rules are those for the subject's
// topic. Returns "" if the namespace may use the subject.
std::string why_subject_is_refused(const api::KafkaCluster& cluster, const std::string& name_space,
                                   const std::string& subject, const std::string& topic_owner) {
  const auto [context, name] = registry::parts_of(subject);
  // A compatibility level under such a name would apply to the subjects of others.
  if (trim(name).empty() || name == "__GLOBAL" || name == "__EMPTY" || context == "__GLOBAL")
    return "the registry reserves that name";
  if (name_space == cluster.name_space) return {};
  const std::string topic = topic_of_subject(subject);
  if (std::string why = api::why_name_is_refused(cluster.namespace_prefixes, name_space, topic); !why.empty())
    return why;
  const std::string why =
      context.empty() ? "" : api::why_name_is_refused(cluster.namespace_prefixes, name_space, context);
  if (!why.empty()) return why + ", which also applies to contexts";
  return topic_owner.empty() || topic_owner == name_space ? ""
                                                          : "topic " + topic + " belongs to namespace " + topic_owner;
}

// For an error of schema_client::Client. The driver reports the others.
Result<plan::Condition> registry_refusal(const Error& error) {
  switch (error.code) {
    case Errc::already_exists:
      return plan::stalled("Incompatible", error.context);
    case Errc::invalid_argument:
      return plan::stalled("InvalidSchema", error.context);
    case Errc::permission_denied:
      return plan::stalled("KafkaRefused", error.context);
    case Errc::policy_violation:
      return plan::waiting("RegistryReadOnly", error.context);
    case Errc::in_use:
      return plan::waiting("StillReferenced", error.context);
    case Errc::unsupported_version:
      return Error{Errc::connection_refused, "a broker has not restarted with the registry, or its release has none"};
    default:
      return Error{Errc::connection_refused, "schema registry: " + error.context};
  }
}

Result<std::string> owner_of_subject(Pass& pass, const std::string& subject) {
  return pass.cluster->spec->topic_namespaces ? owner_of_topic(*pass.kafka, topic_of_subject(subject)) : std::string();
}

Result<Obstacle> mirror_in_the_way(Pass& pass, const api::KafkaSchema& schema) {
  const auto wait = [](const std::string& words) {
    return Obstacle(plan::waiting("WaitingForMirror", "mirror " + words));
  };
  // A new schema would take an ID of the source. The brokers prevent that once they have the mirror.
  if (const std::string mirror = pass.services.mirrors.coming_import(*pass.kafka, schema.cluster); !mirror.empty())
    return wait(mirror + " is about to import the schemas of its source");
  // The first write creates the registry's topic, and a mirror could then no longer copy that of its source.
  api::KafkaTopic topic;
  topic.cluster = schema.cluster;
  topic.topic = plan::kSchemasTopic;
  TRY_ASSIGN(const auto described, pass.kafka->describe_topic(topic.topic));
  plan::TopicObserved observed;
  if (!described) pass.services.mirrors.observe(*pass.kafka, *pass.cluster->spec, topic, observed);
  if (!observed.mirrors_trouble.empty()) return Error{Errc::connection_refused, observed.mirrors_trouble};
  return observed.mirror ? wait(observed.mirror->name + " may copy the schemas of its source") : Obstacle();
}

// Whether references without versions lead from the subject back to it. Each new version would cause the next one.
bool has_reference_cycle(const Pass& pass, const api::KafkaSchema& schema) {
  std::set<std::string> seen;
  for (std::vector<kube::Object> open{schema.object}; !open.empty();) {
    const kube::Object one = open.back();
    open.pop_back();
    for (const kube::Json& json : one.at({"spec", "references"})) {
      const kube::Object reference(json);
      if (reference.has({"version"})) continue;
      const std::string target =
          plain_subject(registry::referenced_subject(subject_of(one), reference.text_at({"subject"})));
      if (target == subject_of(schema.object)) return true;
      if (target.empty() || !seen.insert(target).second) continue;
      for (const kube::Object& next : pass.services.cache.list({schema.cluster, "KafkaSchema", target})) {
        if (next.has({"status", "subject"}) && !next.is_deleting()) open.push_back(next);
      }
    }
  }
  return false;
}

registry::Client registry_for(admin::Client& kafka, const kube::Object& schema) {
  return registry::over_kafka(kafka, /*is_for_tenant=*/schema.name_space() != api::cluster_of(schema).name_space);
}

Status read_subject(Pass& pass, const api::KafkaSchema& schema, SchemaObserved& observed) {
  const registry::Client client = registry_for(*pass.kafka, schema.object);
  if (schema.compatibility || schema.object.has({"status", "compatibility"})) {
    TRY_ASSIGN(observed.level, registry::read_own_level(client, schema.subject));
  }
  observed.definition = {schema.type, schema.text};
  for (const api::SchemaReference& one : schema.references) {
    // A reference would reveal the schema of another team, and prevent its deletion.
    const std::string target = registry::referenced_subject(schema.subject, one.subject);
    TRY_ASSIGN(const std::string owner, owner_of_subject(pass, target));
    const std::string why = why_subject_is_refused(*pass.cluster->spec, schema.name_space, target, owner);
    if (!why.empty()) {
      observed.references =
          plan::stalled("NameNotAllowed", ("the schema cannot reference subject " + target).append(": ").append(why));
      return ok();
    }
    observed.definition.references.push_back({one.name, one.subject, one.version.value_or(registry::kLatest)});
  }
  if (Status pinned = registry::pin_references(client, schema.subject, observed.definition); !pinned) {
    if (pinned.error().code != Errc::not_found) return pinned;
    observed.references = plan::waiting("WaitingForReference", pinned.error().context);
    return ok();
  }
  TRY_ASSIGN(observed.version, registry::find_version(client, schema.subject, observed.definition, schema.normalize));
  if (!observed.version) {
    if (!has_reference_cycle(pass, schema)) return ok();
    observed.references = plan::stalled(
        "ReferenceCycle", "references without versions lead from subject " + schema.subject +
                              " back to it, so its versions would never end. Give one of these references a version");
    return ok();
  }
  TRY_ASSIGN(const auto latest, registry::read_version(client, schema.subject, registry::kLatest));
  observed.latest = latest.version;
  return ok();
}

bool deletes_subject(const api::KafkaSchema& schema) {
  return schema.deletion_policy != api::DeletionPolicy::retain && schema.object.has({"status", "id"});
}

Result<SchemaObserved> observe_schema(Pass& pass, const api::KafkaSchema& schema) {
  SchemaObserved observed;
  if (pass.refusal || (schema.is_deleting && !deletes_subject(schema))) return observed;
  if (pass.cluster->spec && !pass.cluster->spec->schema_registry) {
    observed.references =
        plan::stalled("RegistryDisabled",
                      schema.cluster.to_string() + " runs no schema registry: add `schemaRegistry: {}` to its spec");
    return observed;
  }
  TRY(pass.connect());
  TRY_ASSIGN(observed.topic_owner, owner_of_subject(pass, schema.subject));
  const std::string why =
      why_subject_is_refused(*pass.cluster->spec, schema.name_space, schema.subject, observed.topic_owner);
  if (!why.empty()) {
    observed.refusal = plan::stalled("NameNotAllowed", "the subject cannot be " + schema.subject + ": " + why);
    return observed;
  }
  if (const Status read = schema.is_deleting ? ok() : read_subject(pass, schema, observed); !read) {
    TRY_ASSIGN(observed.references, registry_refusal(read.error()));
  }
  if (!observed.version || observed.level != schema.compatibility.value_or("")) {
    TRY_ASSIGN(observed.mirror, mirror_in_the_way(pass, schema));
  }
  return observed;
}

// To the driver, `conflict` would mean that the plan is outdated.
plan::Call registry_call(std::string what,
                         std::function<Status(const registry::Client&, const plan::Clients&, kube::Object&)> request) {
  return {
      std::move(what), [request = std::move(request)](const plan::Clients& clients, kube::Object& object) -> Status {
        Status done = request(registry_for(*clients.kafka, object), clients, object);
        return !done && done.error().code == Errc::conflict ? Error{Errc::already_exists, done.error().context} : done;
      }};
}

const kube::Object* schema_rival(const Context& context, const api::KafkaSchema& schema,
                                 const SchemaObserved& observed) {
  for (size_t i = 0; i < (schema.is_deleting ? context.rivals.size() : context.rivals_ahead); ++i) {
    const std::string name_space = context.rivals[i].name_space();
    if (why_subject_is_refused(*context.cluster->spec, name_space, schema.subject, observed.topic_owner).empty())
      return &context.rivals[i];
  }
  return nullptr;
}

Result<Plan> plan_subject_deletion(const Context& context, const api::KafkaSchema& schema,
                                   const SchemaObserved& observed) {
  if (!deletes_subject(schema)) return Plan();
  Obstacle found = context.refusal ? context.refusal : observed.refusal ? observed.refusal : observed.references;
  if (!found && schema_rival(context, schema, observed) != nullptr) return Plan();
  if (!found) found = observed.mirror;
  if (!found && context.failure) {
    TRY_ASSIGN(found, registry_refusal(*context.failure));
  }
  if (!found) {
    const auto remove = [subject = schema.subject, has_level = schema.object.has({"status", "compatibility"})](
                            const registry::Client& client, const plan::Clients&, kube::Object&) -> Status {
      const Result<kube::Json> deleted = client.send({"DELETE", registry::subject_path(subject)});
      if (!deleted && deleted.error().code != Errc::not_found) return deleted.error();
      return has_level ? registry::write_level(client, subject, "") : ok();
    };
    return Plan{.steps = {registry_call("delete the subject", remove)}};
  }
  const Timestamp since = kube::time_of(schema.object.text_at({"metadata", "deletionTimestamp"})).value_or(0);
  if (!found->needs_user && context.now_ms - since < kSubjectDeletionMsMax)
    return Plan{.conditions = {*found}, .check_again = kCheckRegistry};
  return Plan{.notes = {{true, "Retained", "subject " + schema.subject + " was not deleted: " + found->message}}};
}

plan::Condition registered(const registry::Entry& entry, int32_t latest) {
  if (latest <= entry.version) return plan::ready("UpToDate");
  return plan::ready("NotLatest", "the schema is version " + std::to_string(entry.version) +
                                      ", but clients that ask for the latest one get " + std::to_string(latest) +
                                      ". To go back, delete the later versions with `millrace schema delete`");
}

Result<Plan> plan_schema(const Context& context, const api::KafkaSchema& schema, const SchemaObserved& observed) {
  if (schema.is_deleting) return plan_subject_deletion(context, schema, observed);
  Plan plan{.status = kube::Object()};
  if (context.refusal) return plan;
  if (observed.references && observed.references->reason == "RegistryDisabled")
    return Plan{.conditions = {*observed.references}};
  if (observed.refusal) {
    plan.conditions = {*observed.refusal};
    return plan;
  }
  if (const kube::Object* const rival = schema_rival(context, schema, observed)) {
    plan.conditions = {plan::stalled("SubjectTaken", "subject " + schema.subject + " already belongs to " +
                                                         rival->key().to_string() +
                                                         ". Delete one of the two KafkaSchemas; the subject stays")};
    return plan;
  }

  api::KafkaSchemaStatus status = api::schema_status_of(schema.object);
  status.subject = schema.subject;
  status.latest_version.reset();
  const std::string level = schema.compatibility.value_or("");
  if (observed.level == level && !observed.references) status.compatibility = schema.compatibility;
  Obstacle found;
  if (context.failure) {
    TRY_ASSIGN(found, registry_refusal(*context.failure));
  } else if (observed.level != level && !observed.mirror) {
    plan.steps = {
        record_status({{"subject", schema.subject}, {"compatibility", status.compatibility.value_or(level)}}),
        registry_call("set the level", [subject = schema.subject, level](const registry::Client& client,
                                                                         const plan::Clients&, kube::Object&) {
          return registry::write_level(client, subject, level);
        })};
    plan.notes = {{false, "CompatibilityChanged", "the level is now " + schema.compatibility.value_or("the default")}};
  } else if (observed.references || observed.mirror) {
    found = observed.references ? observed.references : observed.mirror;
  } else if (!observed.version) {
    const auto add = [schema, definition = observed.definition](
                         const registry::Client& client, const plan::Clients& clients, kube::Object& object) -> Status {
      TRY_ASSIGN(const auto added, registry::register_version(client, schema.subject, definition, schema.normalize));
      clients.plan->notes = {{false, "Registered",
                              "version " + std::to_string(added.version) + " has the ID " + std::to_string(added.id)}};
      // A deletion must find the version, even if the next look at the registry fails.
      const plan::Call record =
          record_status({{"subject", schema.subject}, {"id", added.id}, {"version", added.version}});
      Status recorded = record.make(clients, object);
      if (recorded || recorded.error().code != Errc::conflict) return recorded;
      TRY_ASSIGN(kube::Object changed, clients.kube.get(object.key()));  // A user may have begun to delete it.
      if (changed.uid() == object.uid()) TRY(record.make(clients, changed));
      return recorded;
    };
    plan.steps = {registry_call("register the schema", add)};
  } else {
    status.id = observed.version->id;
    status.version = observed.version->version;
    status.latest_version = observed.latest;
    found = registered(*observed.version, observed.latest);
  }
  if (found) plan.conditions = {*found};
  if (found && found->reason.starts_with("WaitingFor")) plan.check_again = kCheckRegistry;
  plan.status = kube::Object(api::to_json(status));
  plan.has_finalizer = schema.deletion_policy != api::DeletionPolicy::retain;
  return plan;
}

}  // namespace

Kind schema_kind() {
  return {.name = "KafkaSchema",
          .noun = "subject",
          .finalizer = "millrace.dev/schema",
          .plan = observe_and_plan(observe_schema, plan_schema),
          .parent_of = api::cluster_of,
          .refusal = [](const api::KafkaCluster& cluster,
                        const kube::Object& schema) { return tenant_refusal(cluster, schema.name_space(), "schema"); },
          .target_name = subject_of,
          .manager_field = "subject"};
}

}  // namespace millrace::controller
