#include "broker/schemas/formats/json/json_parser.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "broker/base/numbers.h"
#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/json/resolver.h"

namespace millrace::schemas {
namespace {

// Works through a list instead of recursing, because chains of `$ref` can be as long as the text.
class JsonSchemaParser {
 public:
  JsonSchemaParser(JsonResolver& resolver, Strictness strictness) : resolver_(resolver), strictness_(strictness) {}

  Result<JsonGraph> run(const JsonResolver::Target& root) {
    graph_.root = type_at(root);
    while (!unread_.empty() && status_) {
      current_ = unread_.back();
      unread_.pop_back();
      read(*types_[current_.node]);
    }
    TRY(status_);
    return std::move(graph_);
  }

 private:
  using Keyword = JsonConstraint::Keyword;
  using Form = JsonType::Form;

  void fail(const JsonNode& node, const std::string& why) {
    if (status_) status_ = invalid_schema("at " + JsonResolver::place_of({&node, current_.scope}) + ", " + why);
  }

  // A stored schema may have invalid keywords, which then have no effect.
  bool expect(bool is_valid, const JsonNode& node, const char* what) {
    if (!is_valid && strictness_ == Strictness::fresh && current_.scope->document.empty())
      fail(node, std::string("the value must be ") + what);
    return is_valid;
  }

  JsonType& make(JsonType type = {}) {
    graph_.types.push_back(std::make_unique<JsonType>(std::move(type)));
    return *graph_.types.back();
  }

  static const JsonType* shared_type(const JsonNode& node) {
    constexpr size_t kMembersMax = 4;
    if (node.is_boolean()) return node.text == "true" ? &any_json() : &plain_json(0);
    if (!node.is_object() || node.items.size() > kMembersMax) return nullptr;
    unsigned kinds = JsonType::kAnyKind;
    for (const JsonNode& member : node.items) {
      const std::string_view key = member.key;
      if (key == "type" && member.is_string()) {
        kinds = json_kinds_named(member.text);
      } else if (key != "description" && key != "title" && key != "format") {
        return nullptr;
      }
    }
    return kinds == 0 ? nullptr : &plain_json(kinds);
  }

  const JsonType* type_at(const JsonResolver::Target& target) {
    if (const JsonType* const shared = shared_type(*target.node)) return shared;
    JsonType*& type = types_[target.node];
    if (type == nullptr) {
      type = &make();
      unread_.push_back(target);
    }
    return type;
  }

  const JsonType* child(const JsonNode* node) {
    return node == nullptr ? &any_json() : type_at(resolver_.enter(*node, *current_.scope));
  }

  std::vector<const JsonType*> children(const JsonNode& array) {
    std::vector<const JsonType*> types;
    for (const JsonNode& item : array.items) types.push_back(child(&item));
    return types;
  }

  void read(JsonType& type) {
    const JsonNode& node = *current_.node;
    if (!expect(node.is_object(), node, "a schema: an object, true or false")) return;
    const bool is_only_reference = current_.scope->is_before_2019 && node.find_string("$ref") != nullptr;
    JsonType plain;
    std::vector<const JsonType*> parts;
    for (const JsonNode* const member : ordered_members(node.items, /*sorts_keys=*/true)) {
      if (is_only_reference && member->key != "$ref") continue;
      read_combinator(*member, parts);
      read_keyword(*member, plain);
    }
    if (parts.empty()) {
      type = std::move(plain);
    } else {
      plain.whole = &type;
      if (!plain.accepts_everything()) parts.insert(parts.begin(), &make(std::move(plain)));
      type = {.form = Form::all_of, .children = std::move(parts)};
    }
    type.has_default = node.find("default") != nullptr;
  }

  void read_combinator(const JsonNode& member, std::vector<const JsonType*>& parts) {
    const std::string_view key = member.key;
    const auto add = [&](Form form, std::vector<const JsonType*> types) {
      parts.push_back(&make({.form = form, .children = std::move(types)}));
    };
    if (key == "$ref" || key == "$dynamicRef" || key == "$recursiveRef") {
      if (expect(member.is_string(), member, "a string")) parts.push_back(referenced(member));
    } else if (key == "not") {
      add(Form::negation, {child(&member)});
    } else if (key == "if") {
      add(Form::condition, {child(&member), child(current_.node->find("then")), child(current_.node->find("else"))});
    } else if ((key == "allOf" || key == "anyOf" || key == "oneOf") && expect(member.is_array(), member, "an array")) {
      if (key != "allOf") return add(key == "anyOf" ? Form::any_of : Form::one_of, children(member));
      for (const JsonNode& item : member.items) parts.push_back(child(&item));
    }
  }

  const JsonType* referenced(const JsonNode& member) {
    if (const auto target = resolver_.resolve(member.text, *current_.scope)) return type_at(*target);
    // Validators have the metaschemas built in.
    if (!member.text.starts_with("http://json-schema.org/draft") &&
        !member.text.starts_with("https://json-schema.org/draft"))
      fail(member, in_quotes(member.text) + " is neither in the schema nor among its references");
    return &any_json();
  }

  void read_keyword(const JsonNode& member, JsonType& type) {
    const std::string_view key = member.key;
    if (key == "type") return read_kinds(member, type);
    if (key == "const") return restrict_values({canonical_json(member)}, type);
    std::optional<Keyword> keyword = json_keyword_named(key);
    if (key == "dependencies" || key == "dependentRequired") keyword = Keyword::dependencies;
    if (key == "items" && member.is_array()) keyword = Keyword::prefix_items;
    if (key == "additionalItems") {
      const JsonNode* const items = current_.node->find("items");
      if (items != nullptr && items->is_array()) keyword = Keyword::items;
    }
    if (!keyword) return;
    if (*keyword <= Keyword::max_properties) return read_number(*keyword, member, type);
    read_constraint(*keyword, member, type);
  }

  void read_constraint(Keyword keyword, const JsonNode& member, JsonType& type) {
    switch (keyword) {
      case Keyword::values:
        if (expect(member.is_array(), member, "an array")) restrict_values(sorted_texts(member, canonical_json), type);
        return;
      case Keyword::pattern:
        if (expect(member.is_string(), member, "a string")) constraint(type, keyword).names = {member.text};
        return;
      case Keyword::required:
        return read_required(member, type);
      case Keyword::unique_items:
        if (expect(member.is_boolean(), member, "true or false") && member.text == "true") constraint(type, keyword);
        return;
      case Keyword::properties:
      case Keyword::pattern_properties:
      case Keyword::dependencies:
        if (expect(member.is_object(), member, "an object")) read_named_schemas(member, constraint(type, keyword));
        return;
      case Keyword::prefix_items:
        if (expect(member.is_array(), member, "an array")) constraint(type, keyword).schemas = children(member);
        return;
      default:
        constraint(type, keyword).schemas = {child(&member)};
    }
  }

  static JsonConstraint& constraint(JsonType& type, Keyword keyword) {
    for (JsonConstraint& present : type.constraints) {
      if (present.keyword == keyword) return present;
    }
    return type.constraints.emplace_back(JsonConstraint{.keyword = keyword});
  }

  static std::vector<std::string> sorted_texts(const JsonNode& array, std::string (*text_of)(const JsonNode&)) {
    std::vector<std::string> texts;
    for (const JsonNode& item : array.items) texts.push_back(text_of(item));
    std::sort(texts.begin(), texts.end());
    texts.erase(std::unique(texts.begin(), texts.end()), texts.end());
    return texts;
  }

  void read_required(const JsonNode& names, JsonType& type) {
    if (!expect(names.is_array_of_strings(), names, "an array of property names")) return;
    constraint(type, Keyword::required).names = sorted_texts(names, [](const JsonNode& name) { return name.text; });
  }

  void read_kinds(const JsonNode& member, JsonType& type) {
    const auto kinds_of = [&](const JsonNode& name) {
      const unsigned kinds = name.is_string() ? json_kinds_named(name.text) : 0;
      return expect(kinds != 0, name, "one of the strings object, array, string, number, integer, boolean and null")
                 ? kinds
                 : JsonType::kAnyKind;
    };
    unsigned kinds = member.is_array() ? 0 : kinds_of(member);
    for (const JsonNode& name : member.items) kinds |= kinds_of(name);
    type.kinds &= kinds;
  }

  static void restrict_values(std::vector<std::string> values, JsonType& type) {
    if (const JsonConstraint* const constant = type.find(Keyword::values))
      std::erase_if(values, [&](const std::string& value) { return value != constant->names[0]; });
    unsigned kinds = 0;
    for (const std::string& value : values) kinds |= json_kind_of(value);
    type.kinds &= kinds;
    constraint(type, Keyword::values).names = std::move(values);
  }

  void read_number(Keyword keyword, const JsonNode& member, JsonType& type) {
    // In draft 4, a flag makes `minimum` or `maximum` exclusive.
    if (member.is_boolean() && (keyword == Keyword::exclusive_minimum || keyword == Keyword::exclusive_maximum)) return;
    if (keyword == Keyword::minimum || keyword == Keyword::maximum) {
      const Keyword exclusive = keyword == Keyword::minimum ? Keyword::exclusive_minimum : Keyword::exclusive_maximum;
      const JsonNode* const flag = current_.node->find(json_keyword(exclusive));
      if (flag != nullptr && flag->is_boolean() && flag->text == "true") keyword = exclusive;
    }
    const std::optional<double> rounded = member.is_number() ? finite_double(member.text) : std::nullopt;
    if (!expect(rounded.has_value(), member, "a number")) return;
    if (keyword == Keyword::multiple_of && !expect(*rounded > 0, member, "above 0")) return;
    if (keyword > Keyword::multiple_of &&
        !expect(*rounded >= 0 && std::trunc(*rounded) == *rounded, member, "an integer from 0"))
      return;
    JsonConstraint& bound = constraint(type, keyword);
    bound.names = {member.text};
    bound.number = *rounded;
    if (const auto exact = parse_number<int64_t>(member.text)) bound.number = static_cast<long double>(*exact);
    if (const auto exact = parse_number<uint64_t>(member.text)) bound.number = static_cast<long double>(*exact);
  }

  // Merges the members with those that another spelling of the keyword has brought.
  void read_named_schemas(const JsonNode& object, JsonConstraint& into) {
    const JsonConstraint earlier = std::exchange(into, {.keyword = into.keyword});
    into.names.reserve(earlier.names.size() + object.items.size());
    const auto add = [&](const std::string& name, const JsonType* type) {
      into.names.push_back(name);
      into.schemas.push_back(type);
    };
    size_t next = 0;
    for (const JsonNode* const member : ordered_members(object.items, /*sorts_keys=*/true)) {
      for (; next < earlier.names.size() && earlier.names[next] <= member->key; ++next)
        add(earlier.names[next], earlier.schemas[next]);
      if (into.keyword == Keyword::dependencies && member->is_array()) {
        JsonType& required = make();
        read_required(*member, required);
        add(member->key, &required);
      } else {
        add(member->key, child(member));
      }
    }
    for (; next < earlier.names.size(); ++next) add(earlier.names[next], earlier.schemas[next]);
  }

  JsonResolver& resolver_;
  const Strictness strictness_;
  JsonGraph graph_;
  std::map<const JsonNode*, JsonType*> types_;
  std::vector<JsonResolver::Target> unread_;
  JsonResolver::Target current_;
  Status status_ = ok();
};

Status add_json_source(const Source& source, JsonNode& document, JsonResolver& resolver) {
  TRY_ASSIGN(document, parse_json_node(source.text));
  TRY(resolver.add(source.name, document));
  return ok();
}

}  // namespace

Result<JsonGraph> parse_json_graph(const JsonNode& document, const std::vector<Source>& references,
                                   Strictness strictness) {
  if (!document.is_object() && !document.is_boolean())
    return invalid_schema("a JSON Schema must be an object, true or false");
  JsonResolver resolver;
  TRY_ASSIGN(const JsonResolver::Target root, resolver.add("", document));
  std::vector<JsonNode> documents(references.size());
  for (size_t i = 0; i < references.size(); ++i)
    TRY(within_reference(references[i], add_json_source(references[i], documents[i], resolver)));
  return JsonSchemaParser(resolver, strictness).run(root);
}

}  // namespace millrace::schemas
