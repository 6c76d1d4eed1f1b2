#include "cli/browse/serde/avro_writer.h"

#include <utility>

#include "broker/base/numbers.h"
#include "cli/browse/serde/json_input.h"
#include "cli/browse/serde/uuid_text.h"

namespace millrace::browse::avro {
namespace {

class AvroWriter {
 public:
  explicit AvroWriter(const JsonValue& value) : input_(value) {}

  Result<std::string> write(const Type& root, const JsonValue& value, const std::string& name) {
    if (is_bare(root)) return input_.base64(value);
    if (root.kind != Kind::choice || name.empty() || !names_branches(root) || wrapped_branch(root, value)) {
      TRY(any(root, value, 0));
    } else if (const std::optional<size_t> index = branch_named(root, name)) {
      TRY(branch(root, *index, value, 0));
    } else {
      return input_.expected("one of the types " + labels_of(root), {.text = name});
    }
    return std::move(out_);
  }

 private:
  using Step = JsonInput::Step;
  static constexpr size_t kBytesMax = size_t{128} << 20;

  void put(uint64_t number) { append_base128(out_, zigzag(number)); }
  static std::string sized(std::string_view bytes) {
    std::string all;
    append_base128(all, zigzag(bytes.size()));
    all += bytes;
    return all;
  }

  Result<uint64_t> whole_number(const Type& type, const JsonValue& value) {
    const std::optional<TimeUnit> unit = time_unit(type);
    if (!unit || value.is_number()) {
      return type.kind == Kind::int32 ? input_.integer(value, INT32_MIN, INT32_MAX)
                                      : input_.integer(value, INT64_MIN, INT64_MAX);
    }
    const std::optional<Moment> moment = parse_moment(value.content(), unit->form);
    if (!moment) return input_.expected(form_words(unit->form), value);
    const std::optional<int64_t> count = unit->count_of(*moment);
    if (!count) return input_.expected("within the precision and range of " + type.logical_type, value);
    return static_cast<uint64_t>(*count);
  }

  // A default has one character for each byte.
  Result<std::string> default_bytes(const JsonValue& value) {
    TRY_ASSIGN(const std::string text, input_.string(value));
    std::string bytes;
    for (size_t at = 0; at < text.size(); ++at) {
      const auto first = static_cast<uint8_t>(text[at]);
      if (first > 0xc3) return input_.expected("bytes", value);
      bytes += static_cast<char>(first < 0x80 ? first : first << 6 | (text[++at] & 0x3f));
    }
    return bytes;
  }

  Result<std::string> duration(const JsonValue& value) {
    std::string bytes;
    for (const std::string_view name : kDurationParts) {
      const JsonValue* const part = value.items.size() == kDurationParts.size() ? value.find(name) : nullptr;
      if (part == nullptr) return input_.expected("an object with months, days and milliseconds", value);
      const Step step(input_, name);
      TRY_ASSIGN(const uint64_t count, input_.integer(*part, 0, UINT32_MAX));
      append_little_endian(bytes, count, sizeof(uint32_t));
    }
    return bytes;
  }

  Result<std::string> decimal(const Type& type, const JsonValue& value) {
    if (const JsonValue* const bytes = value.find("base64")) return input_.base64(*bytes);
    if (binary_form(type) == Binary::big_decimal) {
      TRY_ASSIGN(const JsonInput::Decimal big, input_.decimal(value, 0, std::nullopt));
      std::string bytes = sized(big.bytes);
      append_base128(bytes, zigzag(big.scale));
      return bytes;
    }
    TRY_ASSIGN(JsonInput::Decimal number,
               input_.decimal(value, static_cast<size_t>(type.precision), static_cast<size_t>(type.scale)));
    if (const auto size = static_cast<size_t>(type.size); size > number.bytes.size() && size <= kBytesMax)
      number.bytes.insert(0, size - number.bytes.size(), (number.bytes[0] & 0x80) != 0 ? '\xff' : '\0');
    return std::move(number.bytes);
  }

  Result<std::string> bytes_of(const Type& type, const JsonValue& value) {
    const bool is_string = type.kind == Kind::string;
    if (is_in_default_) return is_string ? input_.string(value) : default_bytes(value);
    const Binary form = binary_form(type);
    if (is_string ? type.logical_type == "uuid" : form == Binary::uuid) {
      const std::optional<std::string> bytes = uuid_bytes(value.content());
      if (!bytes) return input_.expected("a UUID", value);
      if (!is_string) return *bytes;
    }
    if (is_string) return input_.string(value);
    if (form == Binary::plain) return input_.base64(value);
    return form == Binary::duration ? duration(value) : decimal(type, value);
  }

  Status blocks(const Type& type, const JsonValue& value, int depth) {
    const bool is_map = type.kind == Kind::map;
    if (!(is_map ? value.is_object() : value.is_array()))
      return input_.expected(is_map ? "an object" : "an array", value);
    if (!value.items.empty()) put(value.items.size());
    for (size_t i = 0; i < value.items.size(); ++i) {
      const Step step = is_map ? Step(input_, value.items[i].name) : Step(input_, i);
      if (is_map) out_ += sized(value.items[i].name);
      TRY(any(*type.children.front(), value.items[i], depth + 1));
    }
    put(0);
    return ok();
  }

  Status default_of(const schemas::AvroField& field, int depth) {
    const Result<JsonValue> value = parse_json(field.default_json);
    if (!value) return input_.wrong("is missing, and has no default");
    const bool was_in_default = std::exchange(is_in_default_, true);
    const bool fits = any(*field.type, *value, depth + 1).has_value();
    is_in_default_ = was_in_default;
    TRY(input_.visit(*value, depth));
    return fits ? ok() : input_.wrong("is missing, and its default does not fit its type");
  }

  Status record(const Type& type, const JsonValue& value, int depth) {
    if (!value.is_object()) return input_.expected("an object", value);
    std::vector<const JsonValue*> given(type.fields.size());
    for (const JsonValue& item : value.items) {
      const std::optional<uint32_t> index = type.index_of(item.name);
      if ((index && std::exchange(given[*index], &item) == nullptr) || is_in_default_) continue;
      const Step step(input_, item.name);
      if (index) return input_.wrong("occurs twice");
      std::vector<std::string> names;
      for (size_t i = 0; i < given.size() && i <= kNamesShownMax; ++i) names.push_back(type.fields[i].name);
      return input_.unknown_field(type.name, names);
    }
    for (size_t i = 0; i < given.size(); ++i) {
      const Step step(input_, type.fields[i].name);
      TRY(given[i] != nullptr ? any(*type.fields[i].type, *given[i], depth + 1) : default_of(type.fields[i], depth));
    }
    return ok();
  }

  static std::string labels_of(const Type& type) {
    std::vector<std::string> labels;
    for (const Type* const one : type.children) labels.emplace_back(one->label());
    return some_of(labels);
  }

  static std::optional<size_t> branch_named(const Type& type, std::string_view name) {
    size_t similar = 0, last = 0;
    for (size_t i = 0; i < type.children.size(); ++i) {
      if (type.children[i]->label() == name) return i;
      if (!is_name_of(name, type.children[i]->label())) continue;
      ++similar;
      last = i;
    }
    return similar == 1 ? std::optional(last) : std::nullopt;
  }

  std::optional<size_t> wrapped_branch(const Type& type, const JsonValue& value) const {
    if (is_in_default_ || !value.is_object() || value.items.size() != 1) return std::nullopt;
    return branch_named(type, value.items[0].name);
  }

  // Leaves no output if it fails.
  Status branch(const Type& type, size_t index, const JsonValue& value, int depth) {
    const size_t size = out_.size();
    put(index);
    Status written = any(*type.children[index], value, depth + 1);
    if (!written) out_.resize(size);
    return written;
  }

  // A scalar takes the first branch that it fits. But a string stays a string, and a number loses no digits.
  bool has_better(const Type& type, Kind kind, const JsonValue& value) const {
    const bool is_real = kind == Kind::float32 || kind == Kind::float64;
    const bool is_text = value.is_string() && kind != Kind::string && kind != Kind::enumeration;
    for (const Type* const other : type.children) {
      if (is_in_default_) break;
      if (is_text && other->kind == Kind::string && other->logical_type.empty()) return true;
      if (kind == Kind::float32 && other->kind == Kind::float64) return true;
      if (!is_real || !other->logical_type.empty()) continue;
      if (other->kind == Kind::int32 && parse_number<int32_t>(value.content()).has_value()) return true;
      if (other->kind == Kind::int64 && parse_number<int64_t>(value.content()).has_value()) return true;
    }
    return false;
  }

  Status guess_branch(const Type& type, const JsonValue& value, int depth) {
    const size_t size = out_.size();
    std::vector<std::string> fitting, problems;
    std::string bytes;
    for (size_t i = 0; i < type.children.size(); ++i) {
      const Type& one = *type.children[i];
      if ((one.kind == Kind::null) != value.is_null() || has_better(type, one.kind, value)) continue;
      Status written = branch(type, i, value, depth);
      if (input_.is_exhausted() || !names_branches(type) || (written && (is_in_default_ || !value.is_object())))
        return written;
      if (written) {
        fitting.emplace_back(one.label());
        bytes = out_.substr(size);
        out_.resize(size);
      } else if (constexpr size_t kProblemsMax = 3, kProblemBytesMax = 300;
                 input_.was_error_inside() && problems.size() < kProblemsMax) {
        problems.push_back("; as " + some_of({std::string(one.label())}) + ", " +
                           written.error().context.substr(0, kProblemBytesMax));
      }
    }
    if (fitting.size() > 1)
      return input_.wrong("fits the types " + some_of(fitting) + "; name one, as in {\"" + some_of({fitting[0]}) +
                          "\": {...}}");
    out_ += bytes;
    return fitting.empty() ? input_.wrong("fits none of the types " + labels_of(type) + join(problems, "")) : ok();
  }

  Status choice(const Type& type, const JsonValue& value, int depth) {
    const std::optional<size_t> named = wrapped_branch(type, value);
    if (!named) return guess_branch(type, value, depth);
    // The reader writes an optional value without a name, so that meaning comes first.
    if (!names_branches(type) && guess_branch(type, value, depth)) return ok();
    return branch(type, *named, value.items[0], depth);
  }

  Status any(const Type& type, const JsonValue& value, int depth) {
    TRY(input_.visit(value, depth));
    if (out_.size() > kBytesMax) return input_.wrong("makes the data too large");
    switch (type.kind) {
      case Kind::null:
        return value.is_null() ? ok() : input_.expected("null", value);
      case Kind::boolean:
        out_ += static_cast<char>(value.text == "true");
        return value.is_boolean() ? ok() : input_.expected("true or false", value);
      case Kind::int32:
      case Kind::int64: {
        TRY_ASSIGN(const uint64_t number, whole_number(type, value));
        put(number);
        break;
      }
      case Kind::float32:
      case Kind::float64: {
        TRY_ASSIGN(const uint64_t bits, input_.real(value, type.kind == Kind::float64));
        append_little_endian(out_, bits, type.kind == Kind::float64 ? sizeof(double) : sizeof(float));
        break;
      }
      case Kind::string:
      case Kind::bytes:
      case Kind::fixed: {
        TRY_ASSIGN(const std::string bytes, bytes_of(type, value));
        if (type.kind == Kind::fixed && std::ssize(bytes) != type.size)
          return input_.wrong("must have " + std::to_string(type.size) + " bytes, not " + std::to_string(bytes.size()));
        out_ += type.kind == Kind::fixed ? bytes : sized(bytes);
        break;
      }
      case Kind::enumeration: {
        const std::optional<uint32_t> index = value.is_string() ? type.index_of(value.content()) : std::nullopt;
        if (!index) return input_.expected("one of " + some_of(type.symbols), value);
        put(*index);
        break;
      }
      case Kind::array:
      case Kind::map:
        return blocks(type, value, depth);
      case Kind::record:
        return record(type, value, depth);
      case Kind::choice:
        return choice(type, value, depth);
    }
    return ok();
  }

  JsonInput input_;
  std::string out_;
  bool is_in_default_ = false;
};

}  // namespace

Result<std::string> encode(const Type& type, const JsonValue& value, const std::string& branch) {
  return AvroWriter(value).write(type, value, branch);
}

}  // namespace millrace::browse::avro
