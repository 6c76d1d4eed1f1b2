#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/schemas/formats/common/json_node.h"

// Reads and writes the JSON objects of records, requests and responses.
namespace millrace::schemas {

// These functions treat null like a missing member.
const JsonNode* member(const JsonNode& object, std::string_view name);
std::string_view scalar_in(const JsonNode& object, std::string_view name);  // "" if it is missing
std::optional<int32_t> int_in(const JsonNode& object, std::string_view name);
std::string json_in(const JsonNode& object, std::string_view name);  // "" if it is missing

JsonNode object_of(std::string_view json);  // an empty object for any other text
void put_member(JsonNode& object, JsonNode value);
std::string json_string(std::string_view text);

class JsonObject {
 public:
  JsonObject& text(std::string_view name, std::string_view value);
  JsonObject& number(std::string_view name, int64_t value) { return json(name, std::to_string(value)); }
  JsonObject& flag(std::string_view name, bool value) { return json(name, value ? "true" : "false"); }
  JsonObject& json(std::string_view name, std::string_view value);  // leaves out an empty one
  std::string finish() { return std::move(out_ += '}'); }

 private:
  std::string& begin(std::string_view name);
  std::string out_ = "{";
};

}  // namespace millrace::schemas
