#pragma once

#include <map>
#include <string>

#include "cli/session/target.h"

namespace millrace::cli {

// The JSON of KafkaTopics, KafkaUsers, KafkaGroups or KafkaSchemas, by their names in Kafka. As text, they take less
// memory.
using Owners = std::map<std::string, std::string>;

// `target` must have objects. An object whose namespace may not use the name owns nothing, and is left out.
Result<Owners> list_owners(const Target& target, const std::string& kind);

}  // namespace millrace::cli
