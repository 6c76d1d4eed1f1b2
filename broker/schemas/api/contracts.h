#pragma once

#include <string>
#include <string_view>

#include "broker/schemas/api/call.h"

// The metadata and the rule set of a schema, which Confluent calls a data contract. Only clients run the rules.
namespace millrace::schemas {

inline constexpr size_t kContractBytesMax = size_t{64} << 10;  // of both together, and of a config

Status check_contract_size(Call& call, const Definition& definition);
// Compares two objects of metadata, or two rule sets. Members that are null, false or empty do not count.
bool is_same_contract(std::string_view one, std::string_view other);
// Adds what a new version inherits from the latest one, and the defaults and overrides of the subject's config.
void complete_contract(const Call& call, std::string_view subject, Definition& definition);
std::string metadata_property(const Definition& definition, std::string_view name);

}  // namespace millrace::schemas
