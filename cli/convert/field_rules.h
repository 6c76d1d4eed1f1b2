#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <string_view>

#include "cli/convert/notes.h"
#include "operator/kube/object.h"

namespace millrace::convert {

using kube::Json;

// What becomes of a field of Strimzi.
enum class Fate : uint8_t {
  carried,    // copied to `text`, a path in the result
  marks,      // the same for labels and annotations, without those of Strimzi and other tools
  selectors,  // the same, unless it selects pods by Strimzi's labels, which Millrace's pods do not have
  lost,       // `text` says why, and what to do instead
  unneeded,   // Millrace needs no such setting
  elsewhere,  // other code reads it, or it is no part of a specification
};

// A path consists of member names with dots between them. A rule covers everything below its path.
struct Rule {
  std::string_view from;
  Fate fate;
  std::string_view text{};
};

// Gives each field of `from` to its rule. A field without a rule is lost, so nothing disappears without a note. `at` is
// the path of `from` in its object, for the notes.
void apply_rules(std::span<const Rule> rules, const Json& from, std::string_view at, Json& into, Notes& notes);

// The value at a path; null if there is none.
const Json& value_at(const Json& json, std::string_view path);
// The string at a path; "" if there is none.
std::string string_at(const Json& json, std::string_view path);
void set_at(Json& json, std::string_view path, Json value);
// Does nothing if there is no such value.
void erase_at(Json& json, std::string_view path);

// A string as it is, and any other value as JSON.
std::string text_of(const Json& value);

}  // namespace millrace::convert
