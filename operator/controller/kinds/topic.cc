// Observes a KafkaTopic. plan/topics/topic_plan.h has its plan and its invariants.

#include <optional>
#include <utility>

#include "operator/api/kafka_group.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/controller/kinds/steady_topics.h"
#include "operator/controller/observe/observe.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/topics/topic_plan.h"

namespace millrace::controller {

namespace {

// Any broker describes topics, and its metadata may lag. Only the controller answers a change, even an empty one.
Status confirm_absence(admin::Client& kafka, const std::string& topic) {
  const Status changed = kafka.alter_config(admin::topic_resource(topic), {});
  if (changed) return Error{Errc::connection_refused, "a broker does not know topic " + topic + " yet"};
  const Errc code = changed.error().code;
  return code == Errc::unknown_topic_or_partition || code == Errc::invalid_topic ? ok() : changed;
}

// For a deletion, even a rival that may not manage the topic counts: somebody may be moving the KafkaTopic there.
std::string rival_of(const Pass& pass, const api::KafkaTopic& topic, const std::string& owner) {
  for (size_t i = 0; i < (topic.is_deleting ? pass.rivals.size() : pass.rivals_ahead); ++i) {
    const kube::Object& one = pass.rivals[i];
    if (!topic.is_deleting && !plan::may_manage(one.name_space(), owner, topic.cluster)) continue;
    return one.name_space() == topic.name_space ? one.name() : one.name_space() + "/" + one.name();
  }
  return "";
}

// Under older releases, and with older brokers, topics record no owner.
std::string presumed_owner(const Pass& pass, const std::string& id) {
  if (pass.object.text_at({"status", "topicId"}) == id) return pass.object.name_space();
  const Target target{pass.cluster->key, "KafkaTopic", api::name_in_kafka(pass.object)};
  for (const kube::Object& one : pass.services.cache.list(target)) {
    if (one.text_at({"status", "topicId"}) == id) return one.name_space();
  }
  return "";
}

Result<plan::TopicObserved> observe_topic(Pass& pass, const api::KafkaTopic& topic) {
  plan::TopicObserved observed;
  observed.rival = rival_of(pass, topic, "");
  const bool is_kept = topic.deletion_policy == api::DeletionPolicy::retain || !observed.rival.empty();
  if (pass.refusal || (topic.is_deleting && is_kept)) return observed;
  TRY_ASSIGN(admin::Client* const kafka, pass.connect());
  const ClusterView& cluster = *pass.cluster;
  observed.brokers = cluster.spec->replicas;
  observed.ready_brokers = plan::ready_count(cluster.pods);
  observed.is_paused = cluster.is_paused();
  observed.has_schema_registry = cluster.spec->schema_registry.has_value();

  TRY_ASSIGN(std::optional<admin::TopicDescription> described, kafka->describe_topic(topic.topic));
  if (!described && topic.is_deleting) TRY(confirm_absence(*kafka, topic.topic));
  if (described && topic.replicas && described->replica_count() != topic.replicas && !topic.is_deleting) {
    TRY_ASSIGN(observed.places, places_of(*kafka, observed.brokers, described));
  }
  if (described) {
    TRY_ASSIGN(observed.owner, kafka->describe_owner(topic.topic));
    TRY_ASSIGN(admin::Config config, kafka->describe_config(admin::topic_resource(topic.topic)));
    observed.topic = topic_facts(*described, std::move(config));
    if (observed.known_owner().empty()) observed.presumed_owner = presumed_owner(pass, observed.topic->id);
    observed.rival = rival_of(pass, topic, observed.known_owner());
    if (plan::needs_predecessor(topic, observed.topic->id)) {
      const Result<std::optional<admin::DeletedTopic>> deleted = kafka->describe_deleted(topic.topic);
      if (!deleted && admin::is_unreachable(deleted.error().code)) return deleted.error();
      if (deleted) observed.predecessor = *deleted;
    }
    // If that is unknown, the topic is kept.
    if (topic.is_deleting && plan::is_protected(topic))
      observed.topic->has_records = kafka->has_records(*described).value_or(true);
  }
  pass.services.mirrors.observe(*kafka, *cluster.spec, topic, observed);
  return observed;
}

Result<plan::Plan> observe_and_plan_topic(Pass& pass, SteadyTopics& steady) {
  const kube::ObjectKey key = pass.object.key();
  const bool is_unchanged = !pass.has_news && pass.object.resource_version() == pass.memory<std::string>();
  if (is_unchanged && !pass.refusal && pass.cluster->spec) {
    const kube::Object& cluster = pass.cluster->spec->object;
    const std::string readiness =
        cluster.condition_text(plan::kReady, "status") + cluster.condition_text(plan::kReady, "lastTransitionTime");
    if (const auto rest = steady.rest(
            key, pass.services.clock, [&] { return pass.connect(); }, readiness))
      return plan::Plan{.check_again = *rest};
  }
  steady.forget(key);
  pass.memory<std::string>() = pass.object.resource_version();
  const Result<api::KafkaTopic> topic = api::KafkaTopic::from(pass.object);
  if (!topic) return invalid_spec(topic.error());
  if (pass.refusal) return plan::Plan();
  const Result<plan::TopicObserved> observed = observe_topic(pass, *topic);
  // The broker that answered may not have heard of a change yet.
  if (!observed && observed.error().code == Errc::unknown_topic_or_partition)
    return Error{Errc::conflict, observed.error().to_string()};
  TRY(observed);
  plan::Plan plan = plan::plan_topic(*topic, *observed);
  plan.status = kube::Object(plan::topic_status(*topic, *observed));
  // Only a whole reconciliation notices that the cause of a warning is gone.
  if (plan.steps.empty() && plan.check_again == plan::kResync && plan.conditions.size() == 1 &&
      plan.conditions.front().status == plan::ConditionStatus::yes) {
    steady.note(*topic, *observed->topic);
  }
  return plan;
}

}  // namespace

Kind topic_kind() {
  const auto steady = std::make_shared<SteadyTopics>();
  return {.name = "KafkaTopic",
          .noun = "topic",
          .finalizer = std::string(plan::kTopicFinalizer),
          .is_required = true,
          .plan = [steady](Pass& pass) { return observe_and_plan_topic(pass, *steady); },
          .parent_of = api::cluster_of,
          .refusal =
              [](const api::KafkaCluster& cluster, const kube::Object& topic) {
                return tenant_refusal(cluster, topic.name_space(), "topic", api::name_in_kafka(topic));
              },
          .target_name = api::name_in_kafka,
          .manager_field = "topicId",
          .has_short_cut = true,
          .on_deleted =
              [steady](const Services&, const kube::ObjectKey& key) {
                steady->forget(key);
                return ok();
              }};
}

}  // namespace millrace::controller
