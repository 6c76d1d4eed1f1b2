#pragma once

#include <functional>
#include <optional>
#include <string>

#include "operator/controller/observe/observe.h"

// Of several KafkaGroups for one group, or KafkaSchemas for one subject, the one that manages it keeps it. If none does
// yet, the oldest takes it.
namespace millrace::controller {

bool is_manager(const kube::Object& object);
bool has_precedence(const kube::Object& object, const kube::Object& over);

// The first of the other resources that describe the same thing, in the namespaces for which `may_describe` is true.
Result<std::optional<kube::Object>> find_rival(kube::Client& kube, TopicIndex& index, const kube::Object& object,
                                               const std::function<bool(const std::string&)>& may_describe);

// The namespace that owns a topic; "" if none does, or if there is no such topic.
Result<std::string> owner_of_topic(admin::Client& kafka, const std::string& topic);

}  // namespace millrace::controller
