#pragma once

#include <span>
#include <string>
#include <string_view>

#include "broker/base/config_table.h"
#include "broker/base/result.h"

// All configuration properties of a broker. Brokers check their configuration here when they start, and an operator
// does the same before it configures brokers.
namespace millrace::properties {

// The keys of all folders, sorted by name.
std::span<const ConfigKey> all_keys();

// The keys grouped by folder, as the manual lists them.
struct KeyGroup {
  std::string_view title;
  std::span<const ConfigKey> keys;
};
std::span<const KeyGroup> key_groups();

// Returns the current name of a property that Kafka still accepts under an older name, and any other name unchanged.
std::string_view newer_name(std::string_view name);

// Whether this release has a property of that name, or of that older name. It may have the prefix of a listener.
bool is_known(std::string_view name);

struct Checked {
  const ConfigKey* key = nullptr;  // null: a Kafka property without effect here
  std::string value;               // in canonical form
  std::string name{};              // that of the key, with the prefix for a listener if it has one
  std::string problem{};           // without a key: why the value is ignored, if a valid one would have an effect
};

// Checks a property as a broker does when it starts. Fails with invalid_config if the broker would refuse it. The
// message has the name and the reason, and for an unknown name the most similar known one.
Result<Checked> check(std::string_view name, std::string_view value);

}  // namespace millrace::properties
