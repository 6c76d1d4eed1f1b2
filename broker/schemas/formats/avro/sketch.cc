#include "broker/schemas/formats/avro/avro.h"
#include "broker/schemas/formats/avro/types.h"
#include "broker/schemas/formats/common/hashes.h"

namespace millrace::schemas {
namespace {

// Adds up the hashes of all definitions and fields, because a definition may stand at any use of its name. It leaves
// out whatever the parser drops, and all namespaces but the outermost.
class AvroSketcher : private JsonHasher {
 public:
  using JsonHasher::JsonHasher;

  uint64_t type(bool is_root = false) {
    const char first = in().peek();
    if (first == '"') return of_primitive(avro_kind(in().string()));
    if (first == '{') return object(is_root);
    if (first != '[') return value();
    uint64_t sum = 1;
    for (bool more = in().enter(']'); more; more = in().next(']')) sum += type();
    return sum;
  }

 private:
  using Kind = AvroType::Kind;

  struct Parts {
    std::optional<Kind> kind;
    std::optional<uint64_t> space_in_name;
    uint64_t wrapped = 0, name = 0, space = 0, doc = 0, fields = 0, symbols = 0, size = 0, items = 0, values = 0;
  };

  static uint64_t of_primitive(std::optional<Kind> kind) {
    return kind && *kind <= Kind::string ? mixed(0, static_cast<uint64_t>(*kind)) : 0;
  }
  static uint64_t of_text(std::string_view text) { return text.empty() ? 0 : hash_of(text); }

  std::string_view string_or_nothing() {
    if (in().peek() == '"') return in().string();
    value();
    return {};
  }

  void read_part(std::string_view key, bool is_root, Parts& parts) {
    if (key == "type") {
      const bool is_word = in().peek() == '"';
      parts.kind = is_word ? avro_kind(in().string()) : std::nullopt;
      parts.wrapped = is_word ? 0 : type(is_root);
    } else if (key == "name") {
      const std::string_view name = string_or_nothing(), simple = avro_simple_name(name);
      parts.name = hash_of(simple);
      parts.space_in_name = simple.size() < name.size() ? std::optional(of_text(avro_namespace(name))) : std::nullopt;
    } else if (key == "namespace" || key == "doc") {
      uint64_t& part = key == "doc" ? parts.doc : parts.space;
      part = of_text(string_or_nothing());
    } else if (key == "items" || key == "values") {
      uint64_t& part = key == "items" ? parts.items : parts.values;
      part = type();
    } else if (key == "symbols" || key == "size") {
      uint64_t& part = key == "size" ? parts.size : parts.symbols;
      part = value();
    } else if (key == "fields") {
      parts.fields = fields();
    } else if (key == "aliases" || key == "default") {
      value();
    } else {
      add_member(key);
    }
  }

  uint64_t object(bool is_root) {
    Parts parts;
    const size_t begin = begin_object();
    for (bool more = in().enter('}'); more; more = in().next('}')) read_part(in().key(), is_root, parts);
    const uint64_t custom = end_object(begin);
    if (!parts.kind) return parts.wrapped;
    const uint64_t space = is_root ? parts.space_in_name.value_or(parts.space) : 0;
    const uint64_t head = mixed(mixed(parts.name, space), parts.doc + custom);
    switch (*parts.kind) {
      case Kind::record:
        return head + parts.fields;
      case Kind::enumeration:
        return mixed(head, parts.symbols);
      case Kind::fixed:
        return mixed(head, parts.size);
      case Kind::array:
        return mixed(1, custom) + parts.items;
      case Kind::map:
        return mixed(2, custom) + parts.values;
      default:
        return of_primitive(parts.kind) + custom;
    }
  }

  uint64_t fields() {
    if (in().peek() != '[') return value();
    uint64_t sum = 0, position = 0;
    for (bool more = in().enter(']'); more; more = in().next(']'))
      sum += in().peek() == '{' ? field(++position) : value();
    return sum;
  }

  uint64_t field(uint64_t position) {
    uint64_t name = 0, of_type = 0, doc = 0, fallback = 0;
    const size_t begin = begin_object();
    for (bool more = in().enter('}'); more; more = in().next('}')) {
      const std::string_view key = in().key();
      if (key == "name") {
        name = hash_of(string_or_nothing());
      } else if (key == "type") {
        of_type = type();
      } else if (key == "doc") {
        doc = of_text(string_or_nothing());
      } else if (key == "default") {
        fallback = value();
      } else if (is_avro_field_key(key)) {
        value();
      } else {
        add_member(key);
      }
    }
    return mixed(mixed(name + position, doc), fallback + end_object(begin)) + of_type;
  }
};

}  // namespace

uint64_t sketch_avro(std::string_view text) { return AvroSketcher(text).type(/*is_root=*/true); }

}  // namespace millrace::schemas
