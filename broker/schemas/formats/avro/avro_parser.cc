#include "broker/schemas/formats/avro/avro_parser.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

// Most fields have one of these types. Sharing them saves memory, and lets a comparison stop at equal addresses.
struct SharedAvroTypes {
  SharedAvroTypes() {
    for (size_t i = 0; i < primitives.size(); ++i) {
      primitives[i].kind = static_cast<AvroType::Kind>(i);
      nullables[i].kind = AvroType::Kind::choice;
      nullables[i].children = {primitives.data(), &primitives[i]};
    }
  }

  std::array<AvroType, 8> primitives;
  std::array<AvroType, 8> nullables;
};

const SharedAvroTypes& shared_avro_types() {
  static const auto* const types = new SharedAvroTypes;
  return *types;
}

// Java accepts the letters of all scripts.
bool is_avro_name(std::string_view name) {
  const auto is_letter = [](char c) {
    return (to_lower(c) >= 'a' && to_lower(c) <= 'z') || c == '_' || (c & 0x80) != 0;
  };
  return !name.empty() && is_letter(name[0]) &&
         std::all_of(name.begin(), name.end(), [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); });
}

std::string avro_full_name(const std::string& name, std::string_view space) {
  const size_t dot = name.rfind('.');
  if (dot == 0) return name.substr(1);
  return dot != std::string::npos || space.empty() ? name : std::string(space) + "." + name;
}

// Returns -1 for any other value.
int32_t natural_number(const JsonNode* node) {
  return node != nullptr && node->is_number() ? std::max(parse_number<int32_t>(node->text).value_or(-1), -1) : -1;
}

JsonNode attribute_of(const JsonNode& member) {
  return member.items.empty() ? member : JsonNode{member.kind, member.key, json_text_of(member)};
}

class AvroParser {
 public:
  explicit AvroParser(AvroGraph& graph) : graph_(graph) {}

  Status add(std::string_view text, Strictness strictness) {
    is_strict_ = strictness == Strictness::fresh;
    names_.add_text(text.size());
    graph_.own_name_bytes = 0;
    for (; referenced_ < graph_.types.size(); ++referenced_) graph_.types[referenced_]->is_referenced = true;
    TRY_ASSIGN(const JsonNode document, parse_json_node(text));
    TRY_ASSIGN(graph_.root, type_of(document, ""));
    if (undefined_.empty()) return ok();
    place_ = undefined_.begin()->second;
    return invalid("the type " + in_quotes(place_.spelling) + " is neither defined nor referenced");
  }

 private:
  using Kind = AvroType::Kind;

  struct Place {
    std::string_view type{};
    std::string_view field{};
    std::string_view spelling{};  // of a name that is not defined yet
  };

  Error invalid(const std::string& why) const {
    if (place_.type.empty()) return invalid_schema(why);
    return invalid_schema("at " + excerpt(place_.type) + (place_.field.empty() ? "" : ".") + excerpt(place_.field) +
                          ", " + why);
  }

  Status check_name(std::string_view name) const {
    if (!is_strict_ || is_avro_name(name)) return ok();
    return invalid("the name " + in_quotes(name) +
                   " must have only letters, digits and '_', and not begin with a digit");
  }

  Status count_name(size_t bytes) {
    graph_.own_name_bytes += bytes;
    return names_.spend(bytes);
  }

  AvroType& make(Kind kind) {
    graph_.types.push_back(std::make_unique<AvroType>());
    graph_.types.back()->kind = kind;
    return *graph_.types.back();
  }

  Result<const AvroType*> type_of(const JsonNode& node, std::string_view space) {
    if (node.is_string()) return look_up(node.text, space);
    if (node.is_array()) return union_of(node, space);
    const JsonNode* const word = node.find("type");
    if (word == nullptr) return invalid("a type must be a name in quotes, an array, or an object with \"type\"");
    if (!word->is_string() && is_strict_)
      return invalid("the \"type\" of a type must be a name; remove the object around it");
    const std::optional<Kind> kind = word->is_string() ? avro_kind(word->text) : std::nullopt;
    if (!kind) return type_of(*word, space);
    if (kind == Kind::record || kind == Kind::enumeration || kind == Kind::fixed) return define(*kind, node, space);
    AvroType& type = make(*kind);
    read_attributes(node, type);
    if (type.is_primitive()) return &type;
    const JsonNode* const element = node.find(kind == Kind::map ? "values" : "items");
    if (element == nullptr) return invalid(kind == Kind::map ? "a map lacks \"values\"" : "an array lacks \"items\"");
    TRY_ASSIGN(type.children.emplace_back(), type_of(*element, space));
    return &type;
  }

  Result<const AvroType*> look_up(const std::string& name, std::string_view space) {
    if (const auto kind = avro_kind(name); kind && *kind <= Kind::string)
      return &shared_avro_types().primitives[static_cast<size_t>(*kind)];
    const std::string full_name = avro_full_name(name, space);
    auto found = named_.find(full_name);
    if (found == named_.end()) found = named_.find(name);
    if (found != named_.end()) return found->second;
    TRY(count_name(full_name.size()));
    AvroType& type = make(Kind::record);
    type.name = full_name;
    named_[type.name] = &type;
    undefined_[type.name] = {place_.type, place_.field, name};
    graph_.has_forward_references = true;
    return &type;
  }

  Result<const AvroType*> union_of(const JsonNode& node, std::string_view space) {
    std::vector<const AvroType*> branches;
    std::set<std::pair<bool, std::string_view>> labels;
    for (const JsonNode& item : node.items) {
      TRY_ASSIGN(const AvroType* const branch, type_of(item, space));
      if (branch->kind == Kind::choice) return invalid("a union contains another union");
      if (is_strict_ && !labels.emplace(branch->is_named(), branch->label()).second)
        return invalid("a union contains " + in_quotes(branch->label()) + " twice");
      branches.push_back(branch);
    }
    if (branches.size() == 2 && branches[1]->is_primitive()) {
      const AvroType& shared = shared_avro_types().nullables[static_cast<size_t>(branches[1]->kind)];
      if (shared.children == branches) return &shared;
    }
    AvroType& type = make(Kind::choice);
    type.children = std::move(branches);
    return &type;
  }

  Result<AvroType*> declare(Kind kind, const JsonNode& node, std::string_view outer) {
    const std::string* const given = node.find_string("name");
    const std::string* const space = node.find_string("namespace");
    if (given == nullptr || avro_simple_name(*given).empty())
      return invalid("the " + std::string(avro_keyword(kind)) + " lacks a \"name\"");
    const std::string name = avro_full_name(*given, space != nullptr ? *space : outer);
    if (name.size() > kFullNameBytesMax)
      return invalid("the name " + in_quotes(name) + " has more than " + std::to_string(kFullNameBytesMax) + " bytes");
    // Before 1.12, Java accepted any namespace, and connectors derive theirs from names such as "shop-db".
    TRY(check_name(avro_simple_name(name)));
    if (avro_kind(name).value_or(kind) <= Kind::string)
      return invalid(in_quotes(name) + " is the name of a primitive type");
    TRY(count_name(name.size()));
    const auto earlier = named_.find(name);
    if (undefined_.erase(name) > 0) {
      earlier->second->kind = kind;
      return earlier->second;
    }
    // Some clients send a definition together with the reference to it.
    if (is_strict_ && earlier != named_.end() && !earlier->second->is_referenced)
      return invalid("the type " + in_quotes(name) + " is defined twice; use only its name the second time");
    AvroType& type = make(kind);
    type.name = name;
    return named_[type.name] = &type;
  }

  Result<const AvroType*> define(Kind kind, const JsonNode& node, std::string_view outer) {
    TRY_ASSIGN(AvroType* const type, declare(kind, node, outer));
    const Place before = std::exchange(place_, {.type = avro_simple_name(type->name)});
    type->is_error = *node.find_string("type") == "error";
    read_attributes(node, *type);
    TRY(read_aliases(node, avro_namespace(type->name), type->aliases));
    TRY(kind == Kind::record  ? read_fields(node, *type)
        : kind == Kind::fixed ? read_size(node, *type)
                              : read_symbols(node, *type));
    place_ = before;
    return type;
  }

  static void read_attributes(const JsonNode& node, AvroType& type) {
    for (const JsonNode& member : node.items) {
      const bool is_standard =
          is_avro_type_key(member.key) || (type.kind == Kind::enumeration && member.key == "default");
      if (is_standard && !(member.key == "doc" && member.is_string() && type.is_named())) continue;
      type.attributes.push_back(attribute_of(member));
      if (member.key == "logicalType" && member.is_string()) type.logical_type = member.text;
      if (member.key == "precision") type.precision = natural_number(&member);
      if (member.key == "scale") type.scale = natural_number(&member);
    }
  }

  // The aliases of a field have no `space`.
  Status read_aliases(const JsonNode& node, std::optional<std::string_view> space, std::vector<std::string>& into) {
    const JsonNode* const aliases = node.find("aliases");
    if (aliases == nullptr) return ok();
    if (!aliases->is_array_of_strings()) return is_strict_ ? invalid("\"aliases\" must be an array of strings") : ok();
    std::set<std::string> seen;
    for (const JsonNode& alias : aliases->items) {
      const auto [name, is_new] = seen.insert(space ? avro_full_name(alias.text, *space) : alias.text);
      TRY(count_name(name->size()));
      if (is_new) into.push_back(*name);
    }
    return ok();
  }

  Status read_size(const JsonNode& node, AvroType& type) const {
    type.size = natural_number(node.find("size"));
    return type.size >= 0 ? ok() : invalid("a fixed needs a \"size\" from 0 to 2147483647");
  }

  Status read_symbols(const JsonNode& node, AvroType& type) const {
    const JsonNode* const symbols = node.find("symbols");
    if (symbols == nullptr || !symbols->is_array_of_strings())
      return invalid("an enum needs \"symbols\", an array of strings");
    for (const JsonNode& symbol : symbols->items) {
      TRY(check_name(symbol.text));
      type.symbols.push_back(symbol.text);
    }
    TRY(index_members(type, type.symbols.size()));
    const std::string* const fallback = node.find_string("default");
    if (fallback == nullptr) return ok();
    type.default_symbol = *fallback;
    return !is_strict_ || type.index_of(*fallback)
               ? ok()
               : invalid("the default " + in_quotes(*fallback) + " is not among the symbols");
  }

  Status read_fields(const JsonNode& node, AvroType& type) {
    const JsonNode* const fields = node.find("fields");
    if (fields == nullptr || !fields->is_array()) return invalid("a record needs \"fields\", an array");
    type.fields.reserve(fields->items.size());
    for (const JsonNode& item : fields->items) {
      const std::string* const name = item.find_string("name");
      if (name == nullptr) return invalid("field " + std::to_string(type.fields.size() + 1) + " lacks a \"name\"");
      TRY(check_name(*name));
      AvroField& field = type.fields.emplace_back();
      place_.field = field.name = *name;
      const JsonNode* const of_field = item.find("type");
      if (of_field == nullptr) return invalid("the field lacks a \"type\"");
      TRY_ASSIGN(field.type, type_of(*of_field, avro_namespace(type.name)));
      TRY(read_field_attributes(item, field));
      place_.field = {};
    }
    return index_members(type, type.fields.size());
  }

  Status read_field_attributes(const JsonNode& node, AvroField& field) {
    for (const JsonNode& member : node.items) {
      const std::string_view key = member.key;
      if (key == "default") {
        field.default_json = default_text(member, field.type->kind);
      } else if (key == "order") {
        const std::string order = to_lower(member.text);
        if (order == "descending" || order == "ignore") {
          field.attributes.emplace_back(member).text = order;
        } else if (order != "ascending" && is_strict_) {
          return invalid("\"order\" must be ascending, descending or ignore");
        }
      } else if (!is_avro_field_key(key) || (key == "doc" && member.is_string())) {
        field.attributes.push_back(attribute_of(member));
      }
    }
    return read_aliases(node, std::nullopt, field.aliases);
  }

  // Java takes a number in quotes as the default of a float or double.
  static std::string default_text(const JsonNode& value, Kind kind) {
    constexpr JsonStyle kStyle{.numbers = JsonStyle::Numbers::java};
    if (!value.is_string() || (kind != Kind::float32 && kind != Kind::float64) || !finite_double(value.text))
      return json_text_of(value, kStyle);
    const bool is_integer = value.text.find_first_of(".eE") == std::string::npos;
    return json_text_of({.kind = JsonNode::Kind::number, .text = value.text + (is_integer ? ".0" : "")}, kStyle);
  }

  Status index_members(AvroType& type, size_t count) const {
    type.by_name.resize(count);
    for (uint32_t i = 0; i < count; ++i) type.by_name[i] = i;
    std::sort(type.by_name.begin(), type.by_name.end(),
              [&](uint32_t a, uint32_t b) { return type.member_name(a) < type.member_name(b); });
    for (size_t i = 1; i < count; ++i) {
      const std::string& name = type.member_name(type.by_name[i]);
      if (name == type.member_name(type.by_name[i - 1]))
        return invalid("the name " + in_quotes(name) + " occurs twice");
    }
    return ok();
  }

  AvroGraph& graph_;
  size_t referenced_ = 0;  // how many of its types come from earlier texts
  bool is_strict_ = false;
  Place place_;
  NameBudget names_;
  std::map<std::string_view, AvroType*> named_;
  std::map<std::string_view, Place> undefined_;  // with the first use of each
};

}  // namespace

Result<AvroGraph> parse_avro_graph(std::string_view text, const std::vector<Source>& references,
                                   Strictness strictness) {
  AvroGraph graph;
  AvroParser parser(graph);
  for (const Source& source : references) TRY(within_reference(source, parser.add(source.text, Strictness::stored)));
  TRY(parser.add(text, strictness));
  return graph;
}

}  // namespace millrace::schemas
