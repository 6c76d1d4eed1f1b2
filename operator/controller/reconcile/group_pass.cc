#include "operator/controller/reconcile/group_pass.h"

#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/refused_letters.h"
#include "broker/metadata/image/topic_name.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/spec_errors.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/observe/rivals.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/managed_config.h"

namespace millrace::controller {
namespace {

class GroupPass {
 public:
  using Next = Result<std::chrono::milliseconds>;

  GroupPass(const GroupPassContext& context, const api::KafkaGroup& group)
      : context_(context),
        kube_(context.kube),
        cluster_(context.scope.cluster),
        group_(group),
        object_(group.object),
        keys_(plan::applied_keys(object_)),
        is_manager_(is_manager(object_)) {}

  Next keep() {
    if (is_cluster_gone())
      return wait("ClusterNotFound", group_.cluster.to_string() + " does not exist", plan::kResync);
    if (cluster_.is_invalid) return wait_for_cluster(cluster_.trouble);
    if (!cluster_.admits(group_.cluster, group_.name_space)) {
      return reject("NamespaceNotAllowed", group_.cluster.to_string() + " accepts no groups from namespace " +
                                               group_.name_space +
                                               ": add that namespace to spec.topicNamespaces of the cluster");
    }
    if (const std::string why = why_refused(group_.group); !why.empty()) {
      return reject("NameNotAllowed", "the group cannot have the name " + group_.group + ": " + why);
    }
    TRY_ASSIGN(const std::optional<kube::Object> rival, first_rival(Duration::max()));
    if (rival && has_precedence(*rival, object_)) {
      return stand_back("GroupNameTaken", "group " + group_.group + " already belongs to " + rival->key().to_string() +
                                              ". Delete one of the two KafkaGroups; the group keeps its progress");
    }
    // No ACL applies when brokers write dead letters, so a group could otherwise fill the topic of another team.
    const auto letters = group_.config.find(kLettersKey);
    if (letters != group_.config.end() && !letters->second.empty()) {
      const Result<std::string> why = why_no_letters(std::string(trim(letters->second)));
      if (!why) return wait_for_cluster(why.error().to_string());
      if (!why->empty()) return refuse_letters("the dead-letter topic cannot be " + letters->second + ": " + *why);
    }
    Next next = configure(group_.config);
    // The previous configuration stays in effect. If this fails too, the next pass tries again.
    if (!next) static_cast<void>(hold_letters());
    return next;
  }

  Next end() {
    if (!object_.has_finalizer(kFinalizer)) return plan::kResync;
    if (keys_.empty() || is_cluster_gone()) return let_go();
    if (!cluster_.is_invalid && !may_describe(group_.name_space)) return let_go();
    TRY_ASSIGN(const bool is_going, is_cluster_going(kube_, group_.cluster));
    TRY_ASSIGN(const bool is_uninstalled, is_kind_going(kube_, "kafkagroups.millrace.dev"));
    if (is_going || is_uninstalled) return let_go();
    if (cluster_.is_invalid) return wait_for_cluster(cluster_.trouble);
    TRY_ASSIGN(std::optional<kube::Object> heir, first_rival(kListKeptForHeirs));
    if (!heir) return configure({});
    keys_.merge(plan::applied_keys(*heir));
    TRY(record_keys(*heir));
    return let_go();
  }

 private:
  static constexpr std::string_view kFinalizer = "millrace.dev/group";
  static constexpr const char* kLettersKey = "errors.deadletterqueue.topic.name";
  static constexpr std::chrono::milliseconds kRetry{2'000};  // for a cluster that does not answer

  bool is_cluster_gone() const {
    return cluster_.state == plan::ClusterState::absent || cluster_.state == plan::ClusterState::deleting;
  }
  std::string why_refused(const std::string& name) const {
    return cluster_.why_refused(group_.cluster, group_.name_space, name);
  }
  bool may_describe(const std::string& name_space) const {
    return cluster_.admits(group_.cluster, name_space) &&
           cluster_.why_refused(group_.cluster, name_space, group_.group).empty();
  }

  // Why the group may not write to this topic; "" if it may. Without prefixes, only the topic's owner tells teams
  // apart.
  Result<std::string> why_no_letters(const std::string& topic) const {
    if (!cluster_.prefixes.empty() || group_.name_space == group_.cluster.name_space) return why_refused(topic);
    if (cluster_.state != plan::ClusterState::reachable) return Error{Errc::connection_refused, cluster_.trouble};
    TRY_ASSIGN(const LentKafka kafka, context_.clients.of(group_.cluster, cluster_.bootstrap));
    TRY_ASSIGN(const std::string owner, owner_of_topic(*kafka, topic));
    const bool is_open = owner.empty() || owner == group_.name_space || owner == group_.cluster.name_space;
    return is_open ? std::string() : "it belongs to namespace " + owner;
  }

  // Makes the brokers hold back the dead letters if they use a topic that has been refused since this resource set it.
  // Without the key, they would drop the failed records. With a `refusal`, no topic is allowed. Returns whether the
  // letters are held back.
  Result<bool> hold_letters(const std::string& refusal = {}) {
    if (!keys_.contains(kLettersKey) || cluster_.is_paused) return false;
    if (cluster_.state != plan::ClusterState::reachable) return Error{Errc::connection_refused, cluster_.trouble};
    TRY_ASSIGN(const LentKafka kafka, context_.clients.of(group_.cluster, cluster_.bootstrap));
    const admin::ConfigResource resource{admin::ConfigResource::Type::group, group_.group};
    TRY_ASSIGN(admin::Config stored, kafka->describe_config(resource));
    const std::string topic = stored[kLettersKey];
    constexpr std::string_view kSuffix = metadata::kRefusedLettersSuffix;
    if (topic.empty() || topic.ends_with(kSuffix)) return !topic.empty();
    TRY_ASSIGN(const std::string why, refusal.empty() ? why_no_letters(topic) : Result<std::string>(refusal));
    if (why.empty()) return false;
    const std::string held = topic.substr(0, metadata::kTopicNameBytesMax - kSuffix.size()).append(kSuffix);
    TRY(kafka->alter_config(resource, {{kLettersKey, held}}));
    write_event(kube_, object_, {true, "DeadLettersHeld", "dead letters no longer go to " + topic + ": " + why},
                context_.now_ms);
    return true;
  }

  // A resource that loses its admission must not go on writing dead letters. It stays the manager until they are held.
  Next reject(const char* reason, const std::string& message) {
    if (!is_manager_ || !keys_.contains(kLettersKey)) return stand_back(reason, message);
    TRY_ASSIGN(const std::optional<kube::Object> rival, first_rival(Duration::max()));
    if (rival && plan::applied_keys(*rival).contains(kLettersKey)) return stand_back(reason, message);
    if (cluster_.is_paused) return stall(reason, message);
    if (const Result<bool> is_held = hold_letters(message); !is_held) return fail(is_held.error());
    return stand_back(reason, message);
  }

  Next refuse_letters(const std::string& message) {
    const Result<bool> is_held = hold_letters();
    if (!is_held) return fail(is_held.error());
    return stall(
        "NameNotAllowed",
        *is_held ? message + ". Failed records wait until spec.config names another dead-letter topic" : message);
  }

  // Returns the other KafkaGroup that manages the group, or else the oldest other one that describes it.
  Result<std::optional<kube::Object>> first_rival(Duration list_age_max) {
    TRY(list_where_needed(kube_, context_.index, context_.scope, list_age_max));
    return find_rival(kube_, context_.index, object_, [this](const std::string& one) { return may_describe(one); });
  }

  Next configure(const admin::Config& wanted) {
    if (cluster_.state != plan::ClusterState::reachable) return wait_for_cluster(cluster_.trouble);
    TRY_ASSIGN(const LentKafka kafka, context_.clients.of(group_.cluster, cluster_.bootstrap));
    const admin::ConfigResource resource{admin::ConfigResource::Type::group, group_.group};
    Result<admin::Config> stored = kafka->describe_config(resource);
    if (!stored) return fail(stored.error());
    const bool has_config = !stored->empty();
    // A broker whose metadata lag may omit a key that an earlier pass has set. Removing an unset key does no harm.
    for (const std::string& key : keys_) {
      if (!wanted.contains(key) && metadata::find_group_config(key) != nullptr) stored->try_emplace(key);
    }
    const plan::ConfigChanges changes = plan::changes_to_config(object_, wanted, *stored);
    if (cluster_.is_paused && !changes.empty()) {
      return wait("ClusterPaused",
                  "the configuration stays as it is while annotation " + std::string(desired::kPaused) +
                      " of KafkaCluster " + group_.cluster.name + " is true",
                  plan::kResync);
    }
    keys_ = plan::managed_keys(object_, wanted, *stored);
    is_manager_ = true;
    TRY(record_keys(object_));
    if (!changes.empty()) {
      std::vector<admin::ConfigChange> request;
      for (const auto& [key, value] : changes) request.push_back({key, value});
      if (const Status altered = kafka->alter_config(resource, request); !altered) {
        // A cluster at a low feature level refuses even removals, but it has no keys to remove.
        if (group_.is_deleting && !has_config && !admin::is_unreachable(altered.error().code)) return let_go();
        return fail(altered.error());
      }
      write_event(kube_, object_, {false, "ConfigChanged", resource.to_string() + ": " + plan::key_list(changes)},
                  context_.now_ms);
    }
    if (group_.is_deleting) return let_go();
    std::erase_if(keys_, [&](const std::string& key) { return !wanted.contains(key); });
    return tell({std::string(plan::kReady), plan::ConditionStatus::yes, "UpToDate", ""}, plan::kResync);
  }

  // Makes `manager` responsible for the group and for keys_.
  Status record_keys(kube::Object& manager) {
    if (!manager.has_finalizer(kFinalizer)) {
      TRY_ASSIGN(manager, kube_.update(manager.with_finalizer(kFinalizer)));
    }
    if (is_manager(manager) && plan::applied_keys(manager) == keys_) return ok();
    kube::Json status = manager.json().value("status", kube::Json::object());
    status["groupName"] = group_.group;
    status["configKeys"] = keys_;
    TRY_ASSIGN(manager, write_status(kube_, manager, std::move(status)));
    return ok();
  }

  Next let_go() {
    TRY(kube_.update(object_.without_finalizer(kFinalizer)));
    return plan::kResync;
  }

  Next fail(const Error& error) {
    if (admin::is_unreachable(error.code)) return wait_for_cluster(error.to_string());
    TRY(stall(is_spec_error(error.code) ? "InvalidSpec" : "KafkaRefused", error.context));
    return error;
  }
  Next wait_for_cluster(const std::string& why) {
    return wait("WaitingForCluster", "KafkaCluster " + group_.cluster.name + " does not answer yet: " + why, kRetry);
  }
  Next wait(const char* reason, const std::string& message, std::chrono::milliseconds time) {
    return tell({std::string(plan::kReady), plan::ConditionStatus::no, reason, message}, time);
  }
  Next stand_back(const char* reason, const std::string& message) {
    is_manager_ = false;
    return stall(reason, message);
  }
  Next stall(const char* reason, const std::string& message) {
    return tell({std::string(plan::kReady), plan::ConditionStatus::no, reason, message, true}, plan::kResync);
  }
  Next tell(plan::Condition ready, std::chrono::milliseconds next) {
    api::KafkaGroupStatus status;
    if (is_manager_) status.group_name = group_.group;
    if (!keys_.empty()) status.config_keys.emplace(keys_.begin(), keys_.end());
    const plan::Plan plan{.conditions = {std::move(ready)}};
    TRY(write_status(kube_, object_, composed_status(object_, api::to_json(status), plan, context_.now_ms)));
    return next;
  }

  const GroupPassContext& context_;
  kube::Client& kube_;
  const ClusterView& cluster_;
  const api::KafkaGroup& group_;
  kube::Object object_;         // with the writes of this pass
  std::set<std::string> keys_;  // for status.configKeys
  bool is_manager_;
};

}  // namespace

Result<std::chrono::milliseconds> reconcile_group(const GroupPassContext& context, const api::KafkaGroup& group) {
  GroupPass pass(context, group);
  return group.is_deleting ? pass.end() : pass.keep();
}

}  // namespace millrace::controller
