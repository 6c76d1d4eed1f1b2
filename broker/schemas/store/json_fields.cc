#include "broker/schemas/store/json_fields.h"

#include "broker/base/numbers.h"

namespace millrace::schemas {

const JsonNode* member(const JsonNode& object, std::string_view name) {
  const JsonNode* const found = object.is_object() ? object.find(name) : nullptr;
  return found == nullptr || found->kind == JsonNode::Kind::null ? nullptr : found;
}

std::string_view scalar_in(const JsonNode& object, std::string_view name) {
  const JsonNode* const found = member(object, name);
  return found == nullptr ? std::string_view() : found->text;
}

std::optional<int32_t> int_in(const JsonNode& object, std::string_view name) {
  return parse_number<int32_t>(scalar_in(object, name));
}

std::string json_in(const JsonNode& object, std::string_view name) {
  const JsonNode* const found = member(object, name);
  return found == nullptr ? "" : json_text_of(*found);
}

JsonNode object_of(std::string_view json) {
  if (!json.empty()) {
    if (Result<JsonNode> parsed = parse_json_node(json); parsed && parsed->is_object()) return *std::move(parsed);
  }
  return {.kind = JsonNode::Kind::object};
}

void put_member(JsonNode& object, JsonNode value) {
  std::erase_if(object.items, [&](const JsonNode& one) { return one.key == value.key; });
  object.items.push_back(std::move(value));
}

std::string json_string(std::string_view text) {
  std::string out;
  append_json_string(text, out);
  return out;
}

std::string& JsonObject::begin(std::string_view name) {
  return out_.append(out_.size() > 1 ? ",\"" : "\"").append(name).append("\":");
}

JsonObject& JsonObject::text(std::string_view name, std::string_view value) {
  append_json_string(value, begin(name));
  return *this;
}

JsonObject& JsonObject::json(std::string_view name, std::string_view value) {
  if (!value.empty()) begin(name).append(value);
  return *this;
}

}  // namespace millrace::schemas
