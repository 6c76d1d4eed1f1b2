#include "cli/browse/serde/protobuf_writer.h"

#include <map>

#include "broker/base/numbers.h"
#include "cli/browse/json_writer.h"
#include "cli/browse/serde/json_input.h"
#include "cli/browse/serde/times.h"

namespace millrace::browse::proto {
namespace {

class ProtobufWriter {
 public:
  ProtobufWriter(const Type& root, const JsonValue& value) : root_(root), input_(value) {}

  Status message(const Type& type, const JsonValue& value, int depth, std::string& out) {
    TRY(input_.visit(value, depth));
    const Known known = known_as(type);
    if (known == Known::value) return single(*type.FindFieldByNumber(kind_of(value)), value, depth, out);
    if (known == Known::wrapper && (!value.is_object() || type.field(0)->is_map()))
      return whole_field(*type.field(0), value, depth, out);
    if (known == Known::any && value.find(kTypeMember) != nullptr) return any(value, depth, out);
    if (value.is_object()) return members(type, value, /*is_named=*/depth == 0, depth, out);
    if (known == Known::timestamp || known == Known::duration) return time(known, value, out);
    if (known != Known::decimal) return input_.expected("an object", value);
    TRY_ASSIGN(const JsonInput::Decimal number, input_.decimal(value, 0, std::nullopt));
    put(1, kSized, number.bytes, out);
    put_unless_zero(2, number.digits, out);
    put_unless_zero(3, number.scale, out);
    return ok();
  }

 private:
  using Step = JsonInput::Step;

  // The field of google.protobuf.Value.
  static int kind_of(const JsonValue& value) {
    if (value.is_null()) return 1;
    if (value.is_number()) return 2;
    if (value.is_string()) return 3;
    if (value.is_boolean()) return 4;
    return value.is_object() ? 5 : 6;
  }

  static std::string wire_bytes(uint8_t wire, uint64_t bits) {
    std::string bytes;
    wire == kVarint ? append_base128(bytes, bits) : append_little_endian(bytes, bits, wire == kFixed64 ? 8 : 4);
    return bytes;
  }

  static void put(int number, uint8_t wire, std::string_view bytes, std::string& out) {
    append_base128(out, static_cast<uint64_t>(number) << 3 | wire);
    if (wire == kSized) append_base128(out, bytes.size());
    out += bytes;
    if (wire == kGroup) put(number, kGroupEnd, "", out);
  }

  static void put_unless_zero(int number, uint64_t bits, std::string& out) {
    if (bits != 0) put(number, kVarint, wire_bytes(kVarint, bits), out);
  }

  static std::optional<Moment> parse_duration(std::string_view text) {
    const int64_t sign = text.starts_with('-') ? -1 : 1;
    const int64_t seconds = take_number<int64_t>(text).value_or(INT64_MAX), nanos = take_fraction(text);
    if (text != "s" || seconds > kDurationSecondsMax || seconds < -kDurationSecondsMax) return std::nullopt;
    return Moment{seconds, sign * nanos};
  }

  Status time(Known known, const JsonValue& value, std::string& out) {
    const bool is_span = known == Known::duration;
    const auto moment = is_span ? parse_duration(value.content()) : parse_moment(value.content(), TimeForm::utc);
    if (!moment) return input_.expected(is_span ? "a duration such as \"1.5s\"" : form_words(TimeForm::utc), value);
    put_unless_zero(1, static_cast<uint64_t>(moment->seconds), out);
    put_unless_zero(2, static_cast<uint64_t>(moment->nanos), out);
    return ok();
  }

  Status any(const JsonValue& value, int depth, std::string& out) {
    const std::string url = value.find(kTypeMember)->content();
    const Type* const packed = packed_type(root_, url);
    if (packed == nullptr) return input_.wrong("has a @type that the schema neither defines nor imports");
    const JsonValue* const special =
        known_as(*packed) != Known::none && value.items.size() == 2 ? value.find("value") : nullptr;
    std::string bytes;
    TRY(special != nullptr ? message(*packed, *special, depth + 1, bytes)
                           : members(*packed, value, /*is_named=*/true, depth + 1, bytes));
    put(1, kSized, url.find('/') == std::string::npos ? "type.googleapis.com/" + url : url, out);
    if (!bytes.empty()) put(2, kSized, bytes, out);
    return ok();
  }

  Result<uint64_t> symbol(const google::protobuf::EnumDescriptor& type, const JsonValue& value) {
    if (value.is_null() && type.full_name() == "google.protobuf.NullValue") return uint64_t{0};
    if (value.is_number()) return input_.integer(value, INT32_MIN, INT32_MAX);
    if (const auto* const found = type.FindValueByName(value.content())) return static_cast<uint64_t>(found->number());
    std::vector<std::string> names;
    for (int i = 0; i < type.value_count(); ++i) names.emplace_back(type.value(i)->name());
    return input_.expected("one of " + some_of(names), value);
  }

  Result<uint64_t> bits_of(const Field& field, const JsonValue& value) {
    switch (field.cpp_type()) {
      case Field::CPPTYPE_INT32:
        return input_.integer(value, INT32_MIN, INT32_MAX);
      case Field::CPPTYPE_INT64:
        return input_.integer(value, INT64_MIN, INT64_MAX);
      case Field::CPPTYPE_UINT32:
        return input_.integer(value, 0, UINT32_MAX);
      case Field::CPPTYPE_UINT64:
        return input_.integer(value, 0, UINT64_MAX);
      case Field::CPPTYPE_ENUM:
        return symbol(*field.enum_type(), value);
      case Field::CPPTYPE_BOOL:
        if (value.content() != "true" && value.content() != "false") return input_.expected("true or false", value);
        return uint64_t{value.content() == "true"};
      default:
        return input_.real(value, field.cpp_type() == Field::CPPTYPE_DOUBLE);
    }
  }

  // One value of the field, without its tag and length.
  Result<std::string> content(const Field& field, const JsonValue& value, int depth) {
    if (field.type() == Field::TYPE_STRING) return input_.string(value);
    if (field.type() == Field::TYPE_BYTES) return input_.base64(value);
    if (field.message_type() != nullptr) {
      std::string bytes;
      TRY(message(*field.message_type(), value, depth + 1, bytes));
      return bytes;
    }
    TRY_ASSIGN(const uint64_t bits, bits_of(field, value));
    const bool is_zigzag = field.type() == Field::TYPE_SINT32 || field.type() == Field::TYPE_SINT64;
    return wire_bytes(wire_of(field), is_zigzag ? zigzag(bits) : bits);
  }

  Status single(const Field& field, const JsonValue& value, int depth, std::string& out, bool omits_zero = false) {
    TRY_ASSIGN(const std::string bytes, content(field, value, depth));
    const bool is_zero = wire_of(field) == kSized ? bytes.empty() : bytes.find_first_not_of('\0') == std::string::npos;
    if (!is_zero || !omits_zero) put(field.number(), wire_of(field), bytes, out);
    return ok();
  }

  Status map(const Field& field, const JsonValue& value, int depth, std::string& out) {
    if (!value.is_object()) return input_.expected("an object", value);
    for (const JsonValue& item : value.items) {
      const Step step(input_, item.name);
      const std::string key = quote_json(item.name);
      std::string entry;
      TRY(single(*field.message_type()->field(0), {.text = key}, depth, entry));
      TRY(single(*field.message_type()->field(1), item, depth, entry));
      put(field.number(), kSized, entry, out);
    }
    return ok();
  }

  Status whole_field(const Field& field, const JsonValue& value, int depth, std::string& out) {
    if (field.is_map()) return map(field, value, depth, out);
    if (!field.is_repeated()) return single(field, value, depth, out, !field.has_presence());
    if (!value.is_array()) return input_.expected("an array", value);
    std::string packed;
    for (size_t i = 0; i < value.items.size(); ++i) {
      const Step step(input_, i);
      TRY_ASSIGN(const std::string bytes, content(field, value.items[i], depth));
      if (field.is_packed()) {
        packed += bytes;
      } else {
        put(field.number(), wire_of(field), bytes, out);
      }
    }
    if (!packed.empty()) put(field.number(), kSized, packed, out);
    return ok();
  }

  // A field that the schema lacks, as the reader shows it.
  Status untyped(int number, const JsonValue& value, std::string& out) {
    if (value.is_array()) {
      for (const JsonValue& item : value.items) TRY(untyped(number, item, out));
      return ok();
    }
    uint8_t wire = value.is_string() ? kSized : kVarint;
    const JsonValue* inner = &value;
    for (const auto& [name, named_wire] : {std::pair{"fixed32", kFixed32}, {"fixed64", kFixed64}, {"group", kGroup}}) {
      if (value.items.size() != 1 || value.items[0].name != name) continue;
      wire = named_wire;
      inner = value.items.data();
    }
    if (wire == kSized || wire == kGroup) {
      TRY_ASSIGN(const std::string bytes, input_.base64(*inner));
      put(number, wire, bytes, out);
    } else {
      TRY_ASSIGN(const uint64_t bits, input_.integer(*inner, 0, wire == kFixed32 ? UINT32_MAX : UINT64_MAX));
      put(number, wire, wire_bytes(wire, bits), out);
    }
    return ok();
  }

  static const Field* field_named(const Type& type, const std::string& name) {
    const Field* found = type.FindFieldByName(name);
    for (int i = 0; found == nullptr && i < type.field_count(); ++i) {
      if (schemas::proto_name(*type.field(i)) == name) found = type.field(i);
    }
    for (int i = 0; found == nullptr && i < type.field_count(); ++i) {
      if (type.field(i)->json_name() == name) found = type.field(i);
    }
    return found;
  }

  Status unknown(const Type& type, const JsonValue& item, std::string& out) {
    const int number = parse_number<int>(item.name).value_or(0);
    if (number > 0 && number <= Field::kMaxNumber && type.FindFieldByNumber(number) == nullptr)
      return untyped(number, item, out);
    std::vector<std::string> names;
    for (int i = 0; i < type.field_count(); ++i) names.emplace_back(schemas::proto_name(*type.field(i)));
    return input_.unknown_field(std::string(type.full_name()), names);
  }

  Status members(const Type& type, const JsonValue& value, bool is_named, int depth, std::string& out) {
    std::map<int, std::string> fields;
    std::string unknowns;
    for (const JsonValue& item : value.items) {
      if (is_named && item.name == kTypeMember) continue;
      const Step step(input_, item.name);
      const Field* const field = field_named(type, item.name);
      if (field == nullptr) {
        TRY(unknown(type, item, unknowns));
        continue;
      }
      const Type* const inner = field->is_repeated() ? nullptr : field->message_type();
      if (item.is_null() && (inner == nullptr || known_as(*inner) != Known::value)) continue;
      if (fields.contains(field->number())) return input_.wrong("occurs twice");
      const auto* const oneof = field->containing_oneof();
      for (int i = 0; oneof != nullptr && i < oneof->field_count(); ++i) {
        if (fields.contains(oneof->field(i)->number()))
          return input_.wrong("is in the same oneof as " + std::string(schemas::proto_name(*oneof->field(i))) +
                              "; set only one");
      }
      TRY(whole_field(*field, item, depth, fields[field->number()]));
    }
    for (int i = 0; i < type.field_count(); ++i) {
      if (!type.field(i)->is_required() || fields.contains(type.field(i)->number())) continue;
      const Step step(input_, schemas::proto_name(*type.field(i)));
      return input_.wrong("is missing");
    }
    for (const auto& [number, bytes] : fields) out += bytes;
    out += unknowns;
    return ok();
  }

  const Type& root_;
  JsonInput input_;
};

}  // namespace

Result<std::string> encode(const Type& type, const JsonValue& value) {
  std::string bytes;
  TRY(ProtobufWriter(type, value).message(type, value, 0, bytes));
  return bytes;
}

}  // namespace millrace::browse::proto
