#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "operator/desired/names.h"

// Nodes and the volumes on their disks, for tests.
namespace millrace::controller {

inline kube::Object node_object(const std::string& name) {
  const kube::Json labels{{"kubernetes.io/hostname", name}, {"topology.kubernetes.io/zone", "zone-of-" + name}};
  return kube::Object({{"apiVersion", "v1"}, {"kind", "Node"}, {"metadata", {{"name", name}, {"labels", labels}}}});
}

// A volume for the nodes with this label.
inline kube::Object volume_object(const std::string& name, const std::string& label, const std::string& value) {
  const kube::Json rule{{"key", label}, {"operator", "In"}, {"values", kube::Json::array({value})}};
  const kube::Json term{{"matchExpressions", kube::Json::array({rule})}};
  kube::Json volume{{"apiVersion", "v1"}, {"kind", "PersistentVolume"}, {"metadata", {{"name", name}}}};
  volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"] = kube::Json::array({term});
  return kube::Object(volume);
}

// The claim of a broker of the cluster `orders`.
inline kube::Object claim_object(int32_t broker, const std::string& volume) {
  return kube::Object({{"apiVersion", "v1"},
                       {"kind", "PersistentVolumeClaim"},
                       {"metadata", {{"name", desired::claim_name("orders", broker)}, {"namespace", "default"}}},
                       {"spec", {{"volumeName", volume}}},
                       {"status", {{"phase", "Bound"}}}});
}

}  // namespace millrace::controller
