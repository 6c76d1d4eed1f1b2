#include "broker/schemas/api/contracts.h"

#include <map>

namespace millrace::schemas {
namespace {

void drop_empty_members(JsonNode& node) {
  for (JsonNode& item : node.items) drop_empty_members(item);
  if (!node.is_object()) return;
  std::erase_if(node.items, [](const JsonNode& one) {
    return one.kind == JsonNode::Kind::null || (one.is_boolean() && one.text == "false") ||
           ((one.is_array() || one.is_object()) && one.items.empty());
  });
}

// Each member is a map, a set or a list of rules. An item of `upper` replaces the one with its key, text or name.
void merge_contract(JsonNode& lower, const JsonNode& upper) {
  if (!upper.is_object()) return;
  lower.kind = JsonNode::Kind::object;
  for (const JsonNode& part : upper.items) {
    if (part.kind == JsonNode::Kind::null) continue;
    JsonNode merged{part.kind, part.key, part.text};
    std::map<std::string_view, size_t> places;
    for (const JsonNode* source : {member(lower, part.key), &part}) {
      if (source == nullptr || source->kind != part.kind) continue;
      for (const JsonNode& item : source->items) {
        std::string_view name = part.is_object() ? item.key : item.text;
        if (part.is_array() && item.is_object()) name = scalar_in(item, "name");
        const auto [place, is_new] = places.try_emplace(name, merged.items.size());
        (is_new ? merged.items.emplace_back() : merged.items[place->second]) = item;
      }
    }
    put_member(lower, std::move(merged));
  }
}

void add_configured(const Call& call, std::string_view subject, const std::string& name, std::string& json) {
  JsonNode merged = call.setting(Key::Kind::config, subject, "default" + name);
  const JsonNode overrides = call.setting(Key::Kind::config, subject, "override" + name);
  if (!merged.is_object() && !overrides.is_object()) return;
  merge_contract(merged, object_of(json));
  merge_contract(merged, overrides);
  json = json_text_of(merged);
}

}  // namespace

Status check_contract_size(Call& call, const Definition& definition) {
  if (definition.metadata.size() + definition.rule_set.size() <= kContractBytesMax) return ok();
  return call.fail(Code::schema_too_large, "The metadata and the rules of a schema can have at most " +
                                               std::to_string(kContractBytesMax) + " bytes.");
}

bool is_same_contract(std::string_view one, std::string_view other) {
  const auto canonical = [](std::string_view json) {
    JsonNode node = object_of(json);
    drop_empty_members(node);
    return canonical_json(node);
  };
  return canonical(one) == canonical(other);
}

void complete_contract(const Call& call, std::string_view subject, Definition& definition) {
  if (const auto* const latest = latest_of(call.store.versions(subject))) {
    if (definition.metadata.empty()) definition.metadata = latest->second.entry->definition.metadata;
    if (definition.rule_set.empty()) definition.rule_set = latest->second.entry->definition.rule_set;
  }
  add_configured(call, subject, "Metadata", definition.metadata);
  add_configured(call, subject, "RuleSet", definition.rule_set);
}

std::string metadata_property(const Definition& definition, std::string_view name) {
  const JsonNode metadata = object_of(definition.metadata);
  const JsonNode* const properties = member(metadata, "properties");
  return std::string(properties == nullptr ? "" : scalar_in(*properties, name));
}

}  // namespace millrace::schemas
