#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config_table.h"
#include "operator/api/kafka_mirror.h"
#include "operator/api/namespace_prefixes.h"

namespace re2 {
class RE2;
}

// The properties of a mirror (broker/protocol/mirror_api.h), and the limits of tenants. Pure.
namespace millrace::plan {

// Why the cluster accepts no mirrors from the namespace of this one; "" if it does. `name_spaces` and `prefixes` are
// from the cluster's specification.
std::string why_mirror_is_refused(const std::string& name_space, const api::KafkaCluster& cluster);

// Error: invalid_config if the specification asks for more than its namespace may have.
Result<ConfigValues> mirror_properties(const api::KafkaMirror& mirror,
                                       const std::vector<api::NamespacePrefixes>& prefixes);

// "" if the property is absent.
std::string mirror_property(const ConfigValues& properties, std::string_view name);
// Whether a mirror with these properties would copy the topic, if its source had it.
bool selects_topic(const ConfigValues& properties, const std::string& topic);

// A regular expression for whole names. If it is empty or invalid, it matches nothing. Thread-safe.
class NamePattern {
 public:
  explicit NamePattern(const std::string& text);
  bool matches(const std::string& name) const;

 private:
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace millrace::plan
