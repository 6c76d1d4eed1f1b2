#include "broker/schemas/store/entry.h"

#include <algorithm>

#include "broker/base/bytes.h"
#include "broker/base/endian.h"
#include "broker/base/strings.h"
#include "broker/tls/crypto.h"

namespace millrace::schemas {
namespace {

// Appends the keys and the scalars of sorted maps and sets.
void append_sorted(const JsonNode* node, std::string& out) {
  if (node == nullptr || node->kind == JsonNode::Kind::null) return;
  out += node->text;
  std::set<std::pair<std::string_view, std::string>> items;
  for (const JsonNode& item : node->items) {
    std::string value;
    append_sorted(&item, value);
    items.emplace(item.key, std::move(value));
  }
  for (const auto& [key, value] : items) out.append(key).append(value);
}

// These return the bytes that stand for metadata and a rule set in a GUID.
std::string hashed_metadata(std::string_view json) {
  if (json.empty()) return "";
  const JsonNode metadata = object_of(json);
  std::string out = "\1";
  for (const char* name : {"tags", "properties", "sensitive"}) append_sorted(member(metadata, name), out);
  return out;
}

std::string hashed_rules(std::string_view json) {
  if (json.empty()) return "";
  const JsonNode set = object_of(json);
  std::string out = "\1";
  for (const char* list : {"migrationRules", "domainRules", "encodingRules"}) {
    const JsonNode* const rules = member(set, list);
    if (rules == nullptr) continue;
    for (const JsonNode& rule : rules->items) {
      for (const char* name :
           {"name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure"})
        append_sorted(member(rule, name), out);
      if (scalar_in(rule, "disabled") == "true") out += '\1';
    }
  }
  return out.append(scalar_in(set, "enableAt"));
}

}  // namespace

std::string_view context_of(std::string_view subject) {
  const size_t end = subject.starts_with(":.") ? subject.find(':', 2) : std::string_view::npos;
  return subject.substr(0, end == std::string_view::npos ? 0 : end + 1);
}

std::string qualified(std::string_view context, std::string_view subject) {
  constexpr std::string_view kDefault = ":.:";
  std::string name = std::string(subject.starts_with(":.") ? "" : context).append(subject);
  size_t skipped = 0;
  while (std::string_view(name).substr(skipped).starts_with(kDefault)) skipped += kDefault.size();
  name.erase(0, skipped);
  if (name.starts_with(":.") && context_of(name).empty()) name += ':';
  return name == kDefault ? "" : name;
}

size_t Definition::bytes() const {
  size_t sum = text.size() + metadata.size() + rule_set.size();
  for (const Reference& one : references) sum += sizeof one + one.name.size() + one.subject.size();
  return sum;
}

Result<Definition> read_definition(const JsonNode& object) {
  const JsonNode* const text = member(object, "schema");
  if (text == nullptr || !text->is_string())
    return Error{Errc::malformed, "the member \"schema\" must be a string that contains the schema"};
  const std::string_view type_name = scalar_in(object, "schemaType");
  const std::optional<Type> type = type_name.empty() ? Type::avro : type_named(type_name);
  if (!type) return Error{Errc::malformed, "\"schemaType\" must be AVRO, PROTOBUF or JSON"};
  Definition definition{*type, text->text, {}, json_in(object, "metadata"), json_in(object, "ruleSet")};
  for (const std::string* json : {&definition.metadata, &definition.rule_set}) {
    if (!json->empty() && json->front() != '{')
      return Error{Errc::malformed, R"("metadata" and "ruleSet" must be objects)"};
  }
  const JsonNode* const references = member(object, "references");
  if (references == nullptr) return definition;
  if (!references->is_array()) return Error{Errc::malformed, "\"references\" must be an array"};
  for (const JsonNode& one : references->items) {
    const std::optional<int32_t> version = int_in(one, "version");
    if (!version || member(one, "name") == nullptr || member(one, "subject") == nullptr)
      return Error{Errc::malformed, "each reference needs a name, a subject and a version"};
    definition.references.push_back(
        {std::string(scalar_in(one, "name")), std::string(scalar_in(one, "subject")), *version});
  }
  return definition;
}

void write_definition(const Definition& definition, std::string_view text, JsonObject& out) {
  const auto json_of = [](const Reference& one) {
    return JsonObject().text("name", one.name).text("subject", one.subject).number("version", one.version).finish();
  };
  out.text("schemaType", name_of(definition.type));
  if (!definition.references.empty()) out.json("references", "[" + join(definition.references, ",", json_of) + "]");
  out.json("metadata", definition.metadata).json("ruleSet", definition.rule_set).text("schema", text);
}

Uuid guid_of(const Definition& definition) {
  std::string input = definition.text;
  for (const Reference& one : definition.references) {
    std::array<std::byte, sizeof one.version> version{};
    store_big_endian(version.data(), one.version);
    input.append(one.name).append(one.subject).append(as_text(version));
  }
  input.append(hashed_metadata(definition.metadata)).append(hashed_rules(definition.rule_set));
  return guid_from_bytes(tls::md5(input)).value();
}

std::string guid_text(const Uuid& guid) {
  std::string text = to_hex(as_text(guid.bytes));
  for (const size_t at : {8U, 13U, 18U, 23U}) text.insert(at, 1, '-');
  return text;
}

std::optional<Uuid> guid_from_bytes(std::string_view bytes) {
  Uuid guid;
  if (bytes.size() != guid.bytes.size()) return std::nullopt;
  std::copy_n(as_bytes(bytes).begin(), bytes.size(), guid.bytes.begin());
  return guid;
}

std::optional<Uuid> parse_guid(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  return guid_from_bytes(from_hex(digits).value_or(""));
}

uint64_t Entry::sketch() const {
  if (!known_sketch) known_sketch = schemas::sketch(definition.type, definition.text);
  return *known_sketch;
}

size_t Entry::elements() const {
  if (!known_elements) known_elements = static_cast<uint32_t>(count_elements(definition.type, definition.text));
  return *known_elements;
}

bool Entry::is_used_by(std::string_view subject) const {
  const auto found = uses.lower_bound({subject, 0});
  return found != uses.end() && found->first == subject;
}

}  // namespace millrace::schemas
