#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/condition.h"

// The type for spec.namespacePrefixes of a KafkaCluster; see kafka_cluster.h.
namespace millrace::api {

struct NamespacePrefixes {
  std::string name_space;  // "*": all without an entry
  std::vector<std::string> prefixes;
  std::optional<int32_t> max_acls{};
};

// Whether a list such as spec.topicNamespaces has the namespace.
inline bool admits(const std::vector<std::string>& listed, const std::string& name_space) {
  return std::ranges::any_of(listed, [&](const std::string& one) { return one == "*" || one == name_space; });
}

// The entry that applies to a namespace, or an empty one.
const NamespacePrefixes& entry_of(const std::vector<NamespacePrefixes>& all, const std::string& name_space);
// The prefixes that a namespace may use. Not for the cluster's own namespace.
std::vector<std::string> prefixes_of(const std::vector<NamespacePrefixes>& all, const std::string& name_space);
// Why objects of a namespace may not use a name, for a message; "" if they may. Not for the cluster's own namespace.
std::string why_name_is_refused(const std::vector<NamespacePrefixes>& all, const std::string& name_space,
                                std::string_view name);

}  // namespace millrace::api
