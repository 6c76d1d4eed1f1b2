#include "broker/schemas/formats/avro/avro_printer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

class AvroPrinter {
 public:
  explicit AvroPrinter(AvroStyle style)
      : style_(style),
        json_{style.is_identity ? JsonStyle::Numbers::by_value : JsonStyle::Numbers::java, style.normalizes} {}

  std::string text_of(const AvroType& root) {
    print(root, "");
    return is_too_deep_ ? std::string() : std::move(out_);
  }

 private:
  using Kind = AvroType::Kind;

  void separate() {
    if (!out_.empty() && out_.back() != '[' && out_.back() != '{' && out_.back() != ':') out_ += ',';
  }
  void open(char bracket) {
    separate();
    out_ += bracket;
    if (++depth_ > kJsonDepthMax) is_too_deep_ = true;
  }
  void close(char bracket) {
    out_ += bracket;
    --depth_;
  }
  void string(std::string_view text) {
    separate();
    append_json_string(text, out_);
  }
  void key(std::string_view name) {
    string(name);
    out_ += ':';
  }
  void member(std::string_view name, std::string_view text) {
    key(name);
    string(text);
  }
  void list(std::string_view name, const std::vector<std::string>& texts) {
    key(name);
    open('[');
    for (const std::string& text : texts) string(text);
    close(']');
  }

  void standard_attribute(const std::vector<JsonNode>& attributes, std::string_view name) {
    for (const JsonNode& attribute : attributes) {
      if (attribute.key == name) member(name, attribute.text);
    }
  }

  void custom_attributes(const std::vector<JsonNode>& attributes, bool (*is_standard)(std::string_view)) {
    for (const JsonNode* const attribute : ordered_members(attributes, style_.normalizes)) {
      if (is_standard(attribute->key)) continue;
      key(attribute->key);
      const bool is_packed = (attribute->is_array() || attribute->is_object()) && !attribute->text.empty();
      append_json(is_packed ? parse_json_node(attribute->text).value() : *attribute, json_, out_);
    }
  }

  static std::string_view shortened(std::string_view name, std::string_view space) {
    const std::string_view simple = avro_simple_name(name);
    return avro_namespace(name) == space && !avro_kind(simple) ? simple : name;
  }

  void aliases(std::vector<std::string> names, std::string_view space) {
    if (style_.normalizes) std::sort(names.begin(), names.end());
    for (std::string& name : names) {
      // Java drops this dot, and so moves the alias into the type's namespace.
      if (!space.empty() && avro_namespace(name).empty()) name.insert(0, ".");
      if (!space.empty()) name = std::string(shortened(name, space));
    }
    if (!names.empty()) list("aliases", names);
  }

  void reference(const AvroType& type, std::string_view space) {
    const bool is_hidden =
        !space.empty() && avro_namespace(type.name).empty() && names_.contains(std::string(space) + "." + type.name);
    names_.insert(type.name);
    if (is_hidden) return string("." + type.name);
    string(shortened(type.name, space));
  }

  void print(const AvroType& type, std::string_view space) {
    if (is_too_deep_) return;
    if (type.is_primitive() && type.attributes.empty()) return string(type.label());
    if (type.is_named() && !is_defined_here(type)) return reference(type, space);
    if (type.kind == Kind::choice) {
      open('[');
      for (const AvroType* const branch : type.children) print(*branch, space);
      return close(']');
    }
    open('{');
    member("type", type.is_error ? "error" : avro_keyword(type.kind));
    if (type.is_named()) {
      definition(type, space);
    } else if (!type.is_primitive()) {
      key(type.kind == Kind::map ? "values" : "items");
      print(*type.children[0], space);
    }
    custom_attributes(type.attributes, is_avro_type_key);
    aliases(type.aliases, avro_namespace(type.name));
    close('}');
  }

  bool is_defined_here(const AvroType& type) {
    // Several references may define the same name.
    if (type.is_referenced) return style_.expands_references && !names_.contains(type.name);
    return defined_.insert(&type).second;
  }

  void definition(const AvroType& type, std::string_view outer) {
    const std::string_view space = avro_namespace(type.name);
    names_.insert(type.name);
    member("name", avro_simple_name(type.name));
    if (space != outer) member("namespace", space);
    standard_attribute(type.attributes, "doc");
    if (type.kind == Kind::fixed) {
      key("size");
      out_ += std::to_string(type.size);
    } else if (type.kind == Kind::enumeration) {
      list("symbols", type.symbols);
      if (type.default_symbol) member("default", *type.default_symbol);
    } else {
      key("fields");
      open('[');
      for (const AvroField& field : type.fields) print(field, space);
      close(']');
    }
  }

  void print(const AvroField& field, std::string_view space) {
    open('{');
    member("name", field.name);
    key("type");
    print(*field.type, space);
    standard_attribute(field.attributes, "doc");
    if (!field.default_json.empty()) {
      key("default");
      append_json(parse_json_node(field.default_json).value(), json_, out_);
    }
    standard_attribute(field.attributes, "order");
    aliases(field.aliases, "");
    custom_attributes(field.attributes, is_avro_field_key);
    close('}');
  }

  const AvroStyle style_;
  const JsonStyle json_;
  std::string out_;
  int depth_ = 0;
  bool is_too_deep_ = false;
  std::set<const AvroType*> defined_;
  std::set<std::string> names_;  // that the text has mentioned so far
};

}  // namespace

std::string print_avro(const AvroType& root, AvroStyle style) { return AvroPrinter(style).text_of(root); }

}  // namespace millrace::schemas
