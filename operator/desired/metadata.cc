#include "operator/desired/metadata.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "operator/desired/names.h"
#include "operator/desired/recovery.h"
#include "operator/kube/kinds.h"

namespace millrace::desired {

namespace {

bool is_named_list(const Json& value) {
  const auto is_named = [](const Json& item) { return item.is_object() && item.contains("name"); };
  return value.is_array() && !value.empty() && std::ranges::all_of(value, is_named);
}

constexpr int32_t kOrdinalsMax = 1000;  // the schema allows no more replicas

}  // namespace

std::optional<int32_t> ordinal_of_claim(std::string_view cluster, std::string_view name) {
  const std::string prefix = claim_name(cluster, 0).substr(0, claim_name(cluster, 0).size() - 1);
  if (!name.starts_with(prefix)) return std::nullopt;
  const int32_t ordinal = leading_number<int32_t>(name.substr(prefix.size())).value_or(-1);
  return ordinal >= 0 && ordinal < kOrdinalsMax && claim_name(cluster, ordinal) == name ? std::optional(ordinal)
                                                                                        : std::nullopt;
}

Json broker_labels(const api::KafkaCluster& cluster) {
  return {{std::string(kClusterLabel), cluster.name},
          {std::string(kComponentLabel), std::string(kBroker)},
          {"app.kubernetes.io/name", "millrace"},
          {"app.kubernetes.io/instance", cluster.name},
          {"app.kubernetes.io/component", std::string(kBroker)},
          {"app.kubernetes.io/part-of", cluster.name},
          {"app.kubernetes.io/managed-by", "millrace-operator"}};
}

Json owner_references(std::string_view kind, const api::Identity& owner) {
  return Json::array({{{"apiVersion", "millrace.dev/v1alpha1"},
                       {"kind", kind},
                       {"name", owner.name},
                       {"uid", owner.uid},
                       {"controller", true},
                       {"blockOwnerDeletion", true}}});
}

Json owned_metadata(const api::KafkaCluster& cluster, const std::string& name, const kube::Labels& more_labels) {
  Json labels = more_labels;
  labels.update(broker_labels(cluster));
  return {{"name", name},
          {"namespace", cluster.name_space},
          {"labels", std::move(labels)},
          {"ownerReferences", owner_references("KafkaCluster", cluster)}};
}

Json owned_object(const api::KafkaCluster& cluster, std::string_view kind, const std::string& name, Json spec,
                  const kube::Labels& more_labels) {
  Json object{{"apiVersion", kube::find_kind(kind)->api_version},
              {"kind", kind},
              {"metadata", owned_metadata(cluster, name, more_labels)}};
  if (!spec.is_null()) object["spec"] = std::move(spec);
  return object;
}

void copy_restart_annotations(const api::KafkaCluster& cluster, Json& object) {
  for (const std::string_view name : {kRestart, kLogFrom, kRestoreRevision}) {
    const std::string value = cluster.object.annotation(name);
    if (!value.empty()) object["metadata"]["annotations"][std::string(name)] = value;
  }
}

Json service_port(const std::string& name, uint16_t port, std::string_view target) {
  return {{"name", name}, {"port", port}, {"targetPort", target}, {"protocol", "TCP"}};
}

Json merged(Json base, const Json& over) {
  if (base.is_object() && over.is_object()) {
    for (const auto& [name, value] : over.items()) {
      if (value.is_null()) {
        base.erase(name);
      } else {
        base[name] = base.contains(name) ? merged(base[name], value) : value;
      }
    }
    return base;
  }
  if (is_named_list(base) && is_named_list(over)) {
    for (const Json& item : over) {
      const auto same = std::ranges::find_if(base, [&](const Json& one) { return one["name"] == item["name"]; });
      if (same == base.end()) {
        base.push_back(item);
      } else {
        *same = merged(*same, item);
      }
    }
    return base;
  }
  return over;
}

std::string variable_part(const std::string& name) {
  std::string result = name;
  for (char& c : result) c = c == '-' ? '_' : to_upper(c);
  return result;
}

}  // namespace millrace::desired
