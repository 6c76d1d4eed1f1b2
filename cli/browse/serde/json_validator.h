#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/schemas/formats/json/json_types.h"
#include "cli/browse/json_text.h"

namespace millrace::browse {

// Whether the pattern occurs in the text, or nothing if the pattern is not supported.
using PatternSearch = std::function<std::optional<bool>(const std::string& pattern, const std::string& text)>;

// Checks a document against a JSON Schema, except for `format` and unsupported patterns. Errors are those of JsonInput.
Status validate_json(const schemas::JsonType& type, const JsonValue& value, const PatternSearch& search);

}  // namespace millrace::browse
