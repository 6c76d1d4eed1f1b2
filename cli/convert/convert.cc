#include "cli/convert/convert.h"

#include <algorithm>
#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"
#include "operator/api/schema.h"

namespace millrace::convert {

namespace {

constexpr std::string_view kClientStays =
    "Strimzi's operator can go on running it. Give it the address of the new cluster as bootstrapServers";

constexpr std::string_view kNoCounterpart = "millrace convert does not know this kind and left it out";

constexpr auto kConverted =
    std::to_array<std::string_view>({"Kafka", "KafkaConnect", "KafkaConnector", "KafkaMirrorMaker2", "KafkaNodePool",
                                     "KafkaTopic", "KafkaUser", kPlainConnector, kPlainMirrors});

// Other kinds of Strimzi; "": Millrace needs none.
constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kOtherKinds{
    {{"KafkaBridge", kClientStays},
     {"KafkaMirrorMaker", kClientStays},
     {"KafkaAccess", "give applications the address of the new cluster yourself"},
     {"KafkaRebalance", ""},
     {"StrimziPodSet", ""}}};

class Conversion {
 public:
  Conversion(const std::vector<Source>& sources, Targets targets) : targets_(std::move(targets)) {
    for (const Source& source : sources) {
      const std::string group = source.object.text_at({"apiVersion"});
      const bool is_plain = source.object.kind() == kPlainConnector || source.object.kind() == kPlainMirrors;
      if (is_plain ? source.is_plain : group.substr(0, group.find('/')).ends_with("strimzi.io")) {
        by_kind_[source.object.kind()].push_back(&source);
      } else {
        ++others_;
      }
    }
  }

  Result<Converted> run() {
    check_names();
    if (!problems_.empty()) return Error{Errc::invalid_argument, problems_};
    for (const Source* const user : by_kind_["KafkaUser"]) admit(*user);
    for (const Source* const kafka : by_kind_["Kafka"]) add_cluster(*kafka);
    for (const Source* const topic : by_kind_["KafkaTopic"]) add_topic(*topic);
    add_users();
    for (const Source* const connect : by_kind_["KafkaConnect"]) add_connect(*connect);
    add_other_connectors();
    for (const Source* const connector : by_kind_[std::string(kPlainConnector)]) add_plain_connector(*connector);
    for (const Source* const maker : by_kind_["KafkaMirrorMaker2"]) add_mirrors(*maker);
    for (const Source* const maker : by_kind_[std::string(kPlainMirrors)]) add_mirrors(*maker);
    if (problems_.empty() && result_.manifests.empty()) {
      problems_ =
          "there is nothing to convert: the input has no Kafka, KafkaTopic, KafkaUser, KafkaConnect, connector or "
          "flow of MirrorMaker 2 that can be converted";
      for (const std::string& note : notes_.lines()) problems_ += "\n  " + printable(note);
    }
    if (problems_.empty()) {
      const Status together = api::check_manifests_together(result_.manifests);
      if (!together) problems_ = together.error().context;
    }
    if (!problems_.empty()) return Error{Errc::invalid_argument, problems_};
    note_others();
    result_.notes = notes_.lines();
    if (others_ > 0) {
      result_.notes.push_back("Objects that are not Strimzi's, left out: " + std::to_string(others_));
    }
    return std::move(result_);
  }

 private:
  void report(const Source& source, const std::string& problem) {
    problems_ += (problems_.empty() ? "" : "\n") + source.file + ":" + std::to_string(source.line) + ": " +
                 source.object.kind() + " " + source.object.name() + " " + problem;
  }

  void check_names() {
    std::map<kube::ObjectKey, const Source*> seen;
    for (const auto& [kind, sources] : by_kind_) {
      for (const Source* const source : sources) {
        if (source->object.name().empty()) report(*source, "has no metadata.name");
        const auto [first, is_new] = seen.emplace(source->object.key(), source);
        if (is_new || source->object.name().empty()) continue;
        report(*source, "is a duplicate; the first one is at " + first->second->file + ":" +
                            std::to_string(first->second->line));
      }
    }
  }

  void add_cluster(const Source& kafka) {
    std::vector<const Source*> pools;
    for (const Source* const pool : by_kind_["KafkaNodePool"]) {
      const bool is_of_it = pool->object.label(kClusterLabel) == kafka.object.name();
      if (is_of_it && are_together(pool->object, kafka.object)) pools.push_back(pool);
    }
    used_pools_.insert(pools.begin(), pools.end());
    Result<Json> made = cluster_of(kafka, pools, notes_);
    if (!made) return report(kafka, made.error().context);
    // This gives the namespace full control, so only a converted user is a reason for it.
    for (const auto& [user, cluster] : users_) {
      if (cluster != &kafka || are_together(user->object, kafka.object)) continue;
      (*made)["spec"]["userNamespaces"] = Json::array({user->object.name_space()});
    }
    add(kafka, *std::move(made));
  }

  // Whether the user operator of `kafka` sees the user. A manifest without a namespace may have been in any.
  static bool watches(const Source& kafka, const Source& user) {
    if (!kafka.object.has({"spec", "entityOperator", "userOperator"})) return false;
    std::string watched = kafka.object.text_at({"spec", "entityOperator", "userOperator", "watchedNamespace"});
    if (watched.empty()) watched = written_namespace(kafka);
    return watched.empty() || written_namespace(user).empty() || watched == written_namespace(user);
  }

  // A user that Strimzi ignores has no rights, and must not get them now.
  void admit(const Source& user) {
    notes_.begin("KafkaUser", user.object.name());
    const std::string of = user.object.label(kClusterLabel);
    if (of.empty()) {
      return notes_.lost("metadata.labels", "Strimzi's operator ignores a user without the label " +
                                                std::string(kClusterLabel) + ". Add it to convert the user");
    }
    if (user.object.annotation("strimzi.io/pause-reconciliation") == "true") {
      return notes_.lost("metadata.annotations",
                         "the user may have other rights than its manifest says. Remove "
                         "strimzi.io/pause-reconciliation to convert it");
    }
    const Source* cluster = nullptr;
    bool is_named = false;
    for (const Source* const kafka : by_kind_["Kafka"]) {
      if (kafka->object.name() != of) continue;
      is_named = true;
      if (watches(*kafka, user)) cluster = kafka;
    }
    if (is_named && cluster == nullptr) {
      return notes_.lost("metadata.namespace",
                         "its Kafka has no user operator that watches this namespace, so the user is left out. "
                         "Convert it without the Kafka if another user operator manages it");
    }
    if (!is_named && !user.former_namespace.value_or("").empty()) {
      notes_.lost("",
                  "its Kafka is not in the input. Check that it had these rights there, and belongs to that cluster");
    }
    users_.emplace_back(&user, cluster);
  }

  void add_users() {
    std::set<std::string> secrets;
    for (const auto& [user, cluster] : users_) secrets.insert(text_of(secret_of(*user, cluster)["name"]));
    for (const auto& [user, cluster] : users_) add_or_report(*user, user_of(*user, cluster, secrets, notes_));
  }

  void add_topic(const Source& topic) {
    const Source* cluster = nullptr;
    for (const Source* const kafka : by_kind_["Kafka"]) {
      if (kafka->object.name() != topic.object.label(kClusterLabel)) continue;
      const std::string watched =
          kafka->object.text_at({"spec", "entityOperator", "topicOperator", "watchedNamespace"});
      if (are_together(kafka->object, topic.object) || watched == topic.object.name_space()) cluster = kafka;
    }
    Json made = topic_of(topic, cluster, notes_);
    if (!made.is_null()) add(topic, std::move(made));
  }

  std::vector<const Source*> take_connectors(const Source& connect) {
    std::vector<const Source*> connectors;
    const std::string home = written_namespace(connect);
    for (const Source* const connector : by_kind_["KafkaConnector"]) {
      const std::string own = written_namespace(*connector);
      if (connector->object.label(kClusterLabel) != connect.object.name()) continue;
      if (!home.empty() && !own.empty() && home != own) continue;
      if (used_connectors_.insert(connector).second) connectors.push_back(connector);
    }
    return connectors;
  }

  void add_connect(const Source& connect) {
    const std::vector<const Source*> connectors = take_connectors(connect);
    if (const Status valid = check_connect_lists(connect.object.json()); !valid)
      return report(connect, valid.error().context);
    notes_.begin("KafkaConnect", connect.object.name());
    Json cluster = cluster_ref_of(connect, notes_);
    const bool uses_resources =
        equal_ignoring_case(connect.object.annotation("strimzi.io/use-connector-resources"), "true");
    Placeholders placeholders(&connect);
    for (const Source* const connector : connectors) {
      notes_.begin("KafkaConnector", connector->object.name());
      if (cluster.is_null()) {
        notes_.lost("", "it is left out with its KafkaConnect");
      } else if (!uses_resources) {
        notes_.lost("",
                    "Strimzi's operator ignores it. Give its KafkaConnect the annotation "
                    "strimzi.io/use-connector-resources: \"true\" in the input to convert it");
      } else {
        add_or_report(*connector, connector_of(*connector, placeholders, notes_));
      }
    }
    if (cluster.is_null()) return;
    notes_.begin("KafkaConnect", connect.object.name());
    if (!uses_resources || connectors.empty()) {
      notes_.lost("",
                  "no KafkaConnector was converted with it. Connectors in its config topic keep their state and their "
                  "old placeholders until KafkaConnectors name them");
    }
    add_or_report(connect, workers_of(connect, std::move(cluster), users_, placeholders, notes_));
  }

  void add_other_connectors() {
    Placeholders unknown(nullptr);
    for (const Source* const connector : by_kind_["KafkaConnector"]) {
      if (used_connectors_.contains(connector)) continue;
      notes_.begin("KafkaConnector", connector->object.name());
      const std::string of = connector->object.label(kClusterLabel);
      const std::vector<const Source*>& connects = by_kind_["KafkaConnect"];
      // In one new namespace, it would gain the Secrets and the login of workers that it never ran on.
      const bool would_join = std::any_of(connects.begin(), connects.end(), [&](const Source* one) {
        return one->object.name() == of && are_together(one->object, connector->object);
      });
      if (of.empty()) {
        notes_.lost("metadata.labels", "Strimzi's operator ignores a connector without the label " +
                                           std::string(kClusterLabel) + ". Add it to convert the connector");
      } else if (would_join) {
        notes_.lost("metadata.namespace",
                    "the KafkaConnect of that name is in another namespace, so the connector is left out");
      } else {
        notes_.lost("",
                    "its KafkaConnect is not in the input. Convert that too, so that the connector keeps its offsets");
        add_or_report(*connector, connector_of(*connector, unknown, notes_));
      }
    }
  }

  void add_plain_connector(const Source& connector) {
    notes_.begin(connector.object.kind(), connector.object.name());
    std::string connect = targets_.connect;
    if (connect.empty()) {
      const std::vector<const Source*>& connects = by_kind_["KafkaConnect"];
      connect = connects.size() == 1 ? connects.front()->object.name() : "connect";
      notes_.lost("spec.connectRef", "it runs on the KafkaConnect " + connect + "; choose another one with --connect");
    }
    add_or_report(connector, plain_connector_of(connector, connect, notes_));
  }

  void add_mirrors(const Source& maker) {
    notes_.begin(maker.object.kind(), maker.object.name());
    Result<std::vector<Json>> made = mirrors_of(maker, targets_.cluster, notes_);
    if (!made) return report(maker, made.error().context);
    for (Json& one : *made) add(maker, std::move(one));
  }

  void add_or_report(const Source& source, Result<Json> made) {
    made ? add(source, *std::move(made)) : report(source, made.error().context);
  }

  void add(const Source& source, Json made) {
    const kube::Object object(std::move(made));
    const Status valid = api::check_object(api::with_defaults(object), nullptr);
    if (!valid) return report(source, "does not become a valid " + object.kind() + ": " + valid.error().context);
    result_.manifests.push_back({object, source.file, source.line});
  }

  void note_others() {
    for (const Source* const pool : by_kind_["KafkaNodePool"]) {
      if (used_pools_.contains(pool)) continue;
      notes_.begin("KafkaNodePool", pool->object.name());
      notes_.lost("", "its Kafka is not in the input");
    }
    for (const auto& [kind, sources] : by_kind_) {
      if (std::find(kConverted.begin(), kConverted.end(), kind) != kConverted.end()) continue;
      const auto known = std::find_if(kOtherKinds.begin(), kOtherKinds.end(),
                                      [&wanted = kind](const auto& one) { return one.first == wanted; });
      const std::string_view advice = known == kOtherKinds.end() ? kNoCounterpart : known->second;
      for (const Source* const source : sources) {
        notes_.begin(kind, source->object.name());
        advice.empty() ? notes_.unneeded("") : notes_.lost("", advice);
      }
    }
  }

  const Targets targets_;
  std::map<std::string, std::vector<const Source*>> by_kind_;  // of Strimzi, or plain
  std::set<const Source*> used_pools_;
  std::set<const Source*> used_connectors_;
  Users users_;  // to convert
  size_t others_ = 0;
  Notes notes_;
  Converted result_;
  std::string problems_;
};

}  // namespace

Result<Converted> convert(const std::vector<Source>& sources, const Targets& targets) {
  return Conversion(sources, targets).run();
}

}  // namespace millrace::convert
