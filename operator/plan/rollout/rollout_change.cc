#include "operator/plan/rollout/rollout_change.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "broker/base/strings.h"
#include "broker/properties/properties.h"
#include "operator/desired/desired.h"
#include "operator/desired/live_properties.h"
#include "operator/desired/names.h"

namespace millrace::plan {

namespace {

using kube::Json;

// The fields of the specification that concern only the pods.
constexpr auto kReversible =
    std::to_array<std::string_view>({"config", "image", "metrics", "rack", "resources", "template", "version"});
// Services, Secrets, volumes, clients or the operator itself follow these. The lists below are separated by spaces.
constexpr std::string_view kLastingFields =
    "authorization autoscaling balancing brokerTls certificates console durability listeners maintenanceWindows "
    "mirrorNamespaces namespacePrefixes networkPolicy objectStorage podDisruptionBudget podMonitor replicas "
    "restoreFrom rollout schemaRegistry storage topicNamespaces userNamespaces ";

// Parts of the names of properties that decide who has access, what is audited, or where and how long data is kept.
constexpr std::string_view kLastingProperties =
    "ssl. sasl. .tls. super.users allow.everyone authorizer principal. delegation.token reauth authentication "
    "millrace.login. millrace.audit. millrace.mirror.token delete.topic.enable controller.listener.names remote. "
    "object.store backup millrace.s3. millrace.restore. millrace.tiering.delete.delay millrace.tiering.disk "
    "millrace.tiering.new millrace.trash. log.local.retention offsets.retention.minutes .id.expiration.ms "
    "millrace.producer.ids log.cleaner.enable deadletterqueue delivery.count.limit transaction.partition.verification ";
// Properties whose previous value loses no data and admits nobody. A name that ends with a dot is a prefix.
constexpr std::string_view kReversibleProperties =
    "auto.create.topics.enable auto.leader.rebalance.enable broker.heartbeat.interval.ms broker.session.timeout.ms "
    "connections.max.idle.ms controller.quota.window. default.replication.factor fetch.max.bytes group.consumer. "
    "group.initial.rebalance.delay.ms group.max.session.timeout.ms group.max.size group.min.session.timeout.ms "
    "group.share. group.streams. leader.imbalance. log.cleaner.backoff.ms log.cleaner.dedupe.buffer.size "
    "log.cleaner.io.max.bytes.per.second log.flush.offset.checkpoint.interval.ms "
    "log.flush.start.offset.checkpoint.interval.ms log.index.size.max.bytes log.retention.check.interval.ms "
    "log.roll.jitter. max.connection.creation.rate max.connections max.connections.per.ip "
    "max.connections.per.ip.overrides max.decompressed.message.bytes max.incremental.fetch.session.cache.slots "
    "millrace.balancing. millrace.controlled.shutdown. millrace.disk.reserve.bytes millrace.disk.timeout.ms "
    "millrace.group.consumer.rebalance.heartbeat.interval.ms millrace.journal.bytes millrace.log.open.files.max "
    "millrace.max.broker.replicas millrace.max.partitions "
    "millrace.metrics. millrace.rack. millrace.replication.catch.up.min.bytes.per.second millrace.replication.threads "
    "millrace.schemas.max.bytes millrace.share.waiting.max.bytes millrace.telemetry.series.max "
    "millrace.tiering.cache.bytes millrace.tiering.interval.ms millrace.tiering.segment. "
    "millrace.tiering.sweep.interval.ms num.network.threads num.partitions offset.metadata.max.bytes "
    "offsets.commit.timeout.ms offsets.retention.check.interval.ms offsets.topic. queued.max.request.bytes "
    "quota.window. replica.high.watermark.checkpoint.interval.ms replica.lag.time.max.ms replica.selector.class "
    "socket.request.max.bytes telemetry.max.bytes transaction.abort.timed.out.transaction.cleanup.interval.ms "
    "transaction.max.timeout.ms transaction.remove.expired.transaction.cleanup.interval.ms transaction.state.log. ";

template <class Test>
bool any_word(std::string_view list, Test test) {
  return std::ranges::any_of(split(list, ' '), [&](std::string_view word) { return !word.empty() && test(word); });
}

Json member(const Json& object, const std::string& name) {
  return object.is_object() ? object.value(name, Json()) : Json();
}

std::set<std::string> differing(const Json& a, const Json& b) {
  std::set<std::string> names;
  for (const Json* const one : {&a, &b}) {
    if (!one->is_object()) continue;
    for (const auto& item : one->items()) {
      if (member(a, item.key()) != member(b, item.key())) names.insert(item.key());
    }
  }
  return names;
}

std::string value_words(const Json& value) {
  if (value.is_null()) return "unset";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

void add_resources(const Json& before, const Json& after, std::vector<std::string>& changes) {
  for (const std::string& kind : differing(before, after)) {
    const Json old = member(before, kind);
    const Json now = member(after, kind);
    for (const std::string& name : differing(old, now)) {
      std::string& words = changes.emplace_back("spec.resources.");
      words.append(kind).append(".").append(name).append(" (").append(value_words(member(old, name)));
      words.append(" to ").append(value_words(member(now, name))).append(")");
    }
  }
}

// A member of Revision::from() other than the specification.
std::string words_for(const std::string& name) {
  if (name == "restart") return "annotation " + std::string(desired::kRestart);
  if (name == "brokerTls") return "TLS between brokers";
  if (name == "voters") return "the voters of the metadata quorum";
  return name == "replicas" ? "the default replication factor" : "the source of the cluster's data";
}

// A property that this release does not know has no effect, or belongs to another image, which may refuse it.
bool is_lasting_property(const std::string& name) {
  return !may_take_back_property(name).value_or(!properties::is_known(name));
}

// The first part of the change that cannot be undone; "" if there is none.
std::string lasting_part(const Json& before, const Json& after) {
  for (const std::string& name : differing(before, after)) {
    if (name != "spec" && name != "restart") return words_for(name);
  }
  for (const std::string& name : differing(before["spec"], after["spec"])) {
    if (!may_take_back_field(name).value_or(false)) return "spec." + name;
  }
  for (const std::string& name : differing(member(before["spec"], "config"), member(after["spec"], "config"))) {
    if (is_lasting_property(name)) return "property " + name;
  }
  return "";
}

}  // namespace

std::optional<bool> may_take_back_field(std::string_view name) {
  if (std::ranges::find(kReversible, name) != kReversible.end()) return true;
  if (any_word(kLastingFields, [&](std::string_view field) { return field == name; })) return false;
  return std::nullopt;
}

std::optional<bool> may_take_back_property(std::string_view given) {
  const std::string_view name = properties::newer_name(given);
  const auto is_part = [&](std::string_view part) { return name.find(part) != std::string_view::npos; };
  if (desired::is_live_property(name) || desired::is_reserved_property(name) || any_word(kLastingProperties, is_part))
    return false;
  const auto matches = [&](std::string_view one) { return one.ends_with('.') ? name.starts_with(one) : name == one; };
  return any_word(kReversibleProperties, matches) ? std::optional(true) : std::nullopt;
}

std::string change_between(const Revision& before, const Revision& after) {
  constexpr size_t kNamedMax = 5;
  std::vector<std::string> changes;
  if (before.image() != after.image()) changes.push_back("the image (" + before.image() + " to " + after.image() + ")");
  const Json& old = before.from()["spec"];
  const Json& now = after.from()["spec"];
  for (const std::string& name : differing(old, now)) {
    if (name == "resources") {
      add_resources(member(old, name), member(now, name), changes);
    } else if (name == "config") {
      for (const std::string& key : differing(member(old, name), member(now, name))) {
        changes.push_back("property " + key);
      }
    } else if (name != "image") {
      changes.push_back("spec." + name);
    }
  }
  for (const std::string& name : differing(before.from(), after.from())) {
    if (name != "spec") changes.push_back(words_for(name));
  }
  if (changes.size() > kNamedMax) {
    const size_t more = changes.size() - kNamedMax;
    changes.resize(kNamedMax);
    changes.push_back("and " + std::to_string(more) + " more");
  }
  return changes.empty() ? "the pod template" : join(changes, ", ");
}

bool is_same_but_for_restart(const Revision& before, const Revision& after) {
  std::set<std::string> names = differing(before.from(), after.from());
  names.erase("restart");
  return names.empty() &&
         member(before.made.json()["template"], "spec") == member(after.made.json()["template"], "spec") &&
         before.made.text_at({desired::kConfigFile}) == after.made.text_at({desired::kConfigFile});
}

bool affects_scheduling(const Revision& before, const Revision& after) {
  const auto demands = [](const Revision& revision) {
    Json pod = member(revision.made.json()["template"], "spec");
    for (Json& container : pod["containers"]) {
      for (const char* const name : {"image", "command", "args", "env"}) container.erase(name);
    }
    return pod;
  };
  return demands(before) != demands(after);
}

std::string why_no_rollback(const RolloutRecord& record, const Revision& failed, const ClusterObserved& observed) {
  if (!record.previous) return "no earlier configuration is known to work";
  if (const std::string part = lasting_part(record.previous->from(), failed.from()); !part.empty()) {
    return "the operator never undoes a change of " + part;
  }
  const std::string missing = missing_dependency(record.previous->user_template(), observed);
  return missing.empty() ? why_image_stays(record, failed) : missing;
}

std::string why_image_stays(const RolloutRecord& record, const Revision& failed) {
  const std::string image = record.previous ? record.previous->image() : failed.image();
  if (image == failed.image()) return "";
  if (record.level < 0 || record.previous_level < 0) {
    return "it is unknown whether image " + image + " can read the cluster's feature level";
  }
  if (record.level <= record.previous_level) return "";
  return "the cluster's feature level is " + std::to_string(record.level) + ", and image " + image +
         " is only known to read level " + std::to_string(record.previous_level);
}

Result<api::KafkaCluster> with_fields_of(const Revision& previous, const api::KafkaCluster& now,
                                         const ClusterObserved& observed, bool keeps_image) {
  Json object = now.object.json();
  Json& spec = object["spec"];
  const Json config = member(spec, "config");
  for (const std::string_view field : kReversible) {
    if (keeps_image && (field == "image" || field == "version")) continue;
    if (field == "template" && !missing_dependency(previous.user_template(), observed).empty()) continue;
    const std::string name(field);
    spec[name] = member(previous.from()["spec"], name);
    if (spec[name].is_null()) spec.erase(name);
  }
  for (const std::string& name : differing(member(spec, "config"), config)) {
    if (!is_lasting_property(name)) continue;
    spec["config"][name] = member(config, name);
    if (spec["config"][name].is_null()) spec["config"].erase(name);
  }
  TRY_ASSIGN(api::KafkaCluster result, api::KafkaCluster::from(kube::Object(std::move(object))));
  // `now` has these from the observed state, and not from its object.
  result.replicas = now.replicas;
  result.storage = now.storage;
  result.listeners = now.listeners;
  return result;
}

}  // namespace millrace::plan
