// A KafkaGroup changes nothing but the configuration of its group. Invariants:
//
// - The finalizer and status.configKeys are written before the brokers get a key.
// - If the dead-letter topic in use is no longer allowed, the group gets a name that makes its failed records wait.
//   An invalid specification does not put that off, because it could later hit the topic of the group's next owner.
// - A deleted KafkaGroup removes its keys. If another one describes the group, that one inherits them instead, and so
//   replaces the configuration in a single step.

#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/refused_letters.h"
#include "operator/api/kafka_group.h"
#include "operator/api/typed.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/controller/observe/observe.h"
#include "operator/plan/managed_config.h"

namespace millrace::controller {

namespace {

using plan::Plan;

constexpr const char* kGroupFinalizer = "millrace.dev/group";
constexpr const char* kLettersKey = "errors.deadletterqueue.topic.name";

struct StoredGroup {
  admin::Config config;
  // Why the group may not write to the dead-letter topic of the spec, and to the one in use; "" if it may.
  std::string wanted_refusal;
  std::string used_refusal;
};
using GroupObserved = Result<StoredGroup>;  // An error matters only if the plan needs it.

admin::ConfigResource group_resource(const api::KafkaGroup& group) {
  return {admin::ConfigResource::Type::group, group.group};
}

std::string letters_topic(const admin::Config& config) {
  return config.contains(kLettersKey) ? std::string(trim(config.at(kLettersKey))) : "";
}

// No ACL applies when brokers write dead letters, so a group could otherwise fill the topic of another team. Without
// prefixes, only the topic's owner tells teams apart.
Result<std::string> why_no_letters(Pass& pass, const api::KafkaGroup& group, const std::string& topic) {
  const api::KafkaCluster& cluster = *pass.cluster->spec;
  if (topic.empty() || group.name_space == cluster.name_space) return std::string();
  if (!cluster.namespace_prefixes.empty())
    return api::why_name_is_refused(cluster.namespace_prefixes, group.name_space, topic);
  TRY_ASSIGN(const std::string owner, owner_of_topic(*pass.kafka, topic));
  const bool is_open = owner.empty() || owner == group.name_space || owner == cluster.name_space;
  return is_open ? std::string() : "it belongs to namespace " + owner;
}

Result<StoredGroup> read_group(Pass& pass, const api::KafkaGroup& group) {
  StoredGroup stored;
  TRY_ASSIGN(admin::Client* const kafka, pass.connect());
  TRY_ASSIGN(stored.config, kafka->describe_config(group_resource(group)));
  TRY_ASSIGN(stored.wanted_refusal, why_no_letters(pass, group, letters_topic(group.config)));
  TRY_ASSIGN(stored.used_refusal, why_no_letters(pass, group, letters_topic(stored.config)));
  return stored;
}

kube::Object group_status(const std::optional<std::string>& name, const std::set<std::string>& keys) {
  api::KafkaGroupStatus status{.group_name = name};
  if (!keys.empty()) status.config_keys.emplace(keys.begin(), keys.end());
  return kube::Object(api::to_json(status));
}

plan::Call alter_group(std::string what, const api::KafkaGroup& group, const plan::ConfigChanges& changes) {
  std::vector<admin::ConfigChange> request;
  for (const auto& [key, value] : changes) request.push_back({key, value});
  return {std::move(what), [resource = group_resource(group), request](const plan::Clients& clients, kube::Object&) {
            return clients.kafka->alter_config(resource, request);
          }};
}

bool are_letters_held(const StoredGroup& stored) {
  return letters_topic(stored.config).ends_with(metadata::kRefusedLettersSuffix);
}

// Without the key, the brokers would drop the failed records. Returns whether it has added a step.
bool hold_letters(const api::KafkaGroup& group, const StoredGroup& stored, const std::string& why, Plan& plan) {
  const std::string topic = letters_topic(stored.config);
  if (why.empty() || topic.empty() || are_letters_held(stored) ||
      !plan::applied_keys(group.object).contains(kLettersKey))
    return false;
  const std::string held = metadata::refused_letters_topic(topic);
  plan.steps.emplace_back(alter_group("hold the dead letters", group, {{kLettersKey, held}}));
  plan.notes.push_back({true, "DeadLettersHeld", "dead letters no longer go to " + topic + ": " + why});
  return true;
}

plan::Call hand_over(const kube::Object& heir, const api::KafkaGroup& group, std::set<std::string> keys) {
  keys.merge(plan::applied_keys(heir));
  return {"give the keys to " + heir.key().to_string(),
          [heir, status = group_status(group.group, keys)](const plan::Clients& clients, kube::Object&) -> Status {
            TRY_ASSIGN(kube::Object owner, clients.kube.update(heir.with_finalizer(kGroupFinalizer)));
            return record_status(status.json()).make(clients, owner);
          }};
}

Result<Plan> plan_configuration(const Context& context, const api::KafkaGroup& group, StoredGroup stored) {
  Plan plan;
  // The previous configuration stays in effect.
  if (context.failure && !group.is_deleting && hold_letters(group, stored, stored.used_refusal, plan)) return plan;
  // A cluster at a low feature level refuses even removals, but it has no keys to remove.
  if (context.failure && group.is_deleting && stored.config.empty() && !admin::is_unreachable(context.failure->code))
    return plan;
  // A broker whose metadata lag may omit a key that was set earlier. Removing an unset key does no harm.
  for (const std::string& key : plan::applied_keys(group.object)) {
    if (!group.config.contains(key) && metadata::find_group_config(key) != nullptr) stored.config.try_emplace(key);
  }
  std::set<std::string> keys = plan::managed_keys(group.object, group.config, stored.config);
  const plan::ConfigChanges changes = plan::changes_to_config(group.object, group.config, stored.config);
  if (!changes.empty()) {
    plan.steps = {record_status(group_status(group.group, keys).json()),
                  alter_group("configure the group", group, changes)};
    plan.notes.push_back({false, "ConfigChanged", group_resource(group).to_string() + ": " + plan::key_list(changes)});
  }
  if (group.is_deleting) return plan;
  std::erase_if(keys, [&](const std::string& key) { return !group.config.contains(key); });
  plan.conditions = {plan::ready("UpToDate")};
  plan.status = group_status(group.group, keys);
  plan.has_finalizer = plan.is_final = true;
  return plan;
}

Result<Plan> plan_group(const Context& context, const api::KafkaGroup& group, const GroupObserved& observed) {
  const std::set<std::string> keys = plan::applied_keys(group.object);
  const kube::Object* const rival = context.rivals.empty() ? nullptr : &context.rivals.front();
  if (group.is_deleting && keys.empty()) return Plan();
  if (group.is_deleting && !context.refusal && rival != nullptr && context.cluster->spec)
    return Plan{.steps = {hand_over(*rival, group, keys)}};

  Plan plan{.status = group_status({}, keys)};
  if (context.refusal) {
    // It stays the manager until its dead letters are held.
    if (!group.object.has({"status", "groupName"}) || !keys.contains(kLettersKey) ||
        (rival != nullptr && plan::applied_keys(*rival).contains(kLettersKey))) {
      return plan;
    }
    TRY(observed);
    hold_letters(group, *observed, context.refusal->message, plan);
    return plan;
  }
  if (context.rivals_ahead > 0 && !group.is_deleting) {
    plan.conditions = {
        plan::stalled("GroupNameTaken", "group " + group.group + " already belongs to " + rival->key().to_string() +
                                            ". Delete one of the two KafkaGroups; the group keeps its progress")};
    return plan;
  }
  TRY_ASSIGN(const StoredGroup stored, observed);
  if (stored.wanted_refusal.empty()) return plan_configuration(context, group, stored);
  plan.status.reset();
  hold_letters(group, stored, stored.used_refusal, plan);
  plan.conditions = {plan::stalled(
      "NameNotAllowed",
      "the dead-letter topic cannot be " + letters_topic(group.config) + ": " + stored.wanted_refusal +
          (are_letters_held(stored) ? ". Failed records wait until spec.config names another dead-letter topic" : ""))};
  return plan;
}

// An API server accepts any value in spec.config. The group keeps its configuration, but no topic that it has lost.
Result<Plan> plan_invalid_group(Pass& pass, const Error& why) {
  Plan plan = invalid_spec(why);
  if (!pass.cluster->spec || !pass.object.has({"status", "groupName"})) return plan;
  auto group = api::read_identity<api::KafkaGroup>(pass.object);
  group.group = api::name_in_kafka(pass.object);
  if (pass.refusal) return plan_group(pass, group, read_group(pass, group));
  if (!plan::applied_keys(pass.object).contains(kLettersKey)) return plan;
  TRY_ASSIGN(const StoredGroup stored, read_group(pass, group));
  hold_letters(group, stored, stored.used_refusal, plan);
  return plan;
}

Result<Plan> observe_and_plan_group(Pass& pass) {
  const Result<api::KafkaGroup> group = api::KafkaGroup::from(pass.object);
  return group ? plan_group(pass, *group, read_group(pass, *group)) : plan_invalid_group(pass, group.error());
}

}  // namespace

Kind group_kind() {
  return {.name = "KafkaGroup",
          .noun = "group",
          .finalizer = kGroupFinalizer,
          .plan = observe_and_plan_group,
          .parent_of = api::cluster_of,
          .refusal =
              [](const api::KafkaCluster& cluster, const kube::Object& group) {
                return tenant_refusal(cluster, group.name_space(), "group", api::name_in_kafka(group));
              },
          .target_name = api::name_in_kafka,
          .manager_field = "groupName"};
}

}  // namespace millrace::controller
