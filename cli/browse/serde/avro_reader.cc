#include "cli/browse/serde/avro_reader.h"

#include <cstring>

#include "broker/protocol/varint.h"
#include "cli/browse/serde/decimals.h"
#include "cli/browse/serde/uuid_text.h"

namespace millrace::browse::avro {
namespace {

// An item may take no input, but each one writes output. So the limit of the output also limits the items.
class AvroReader {
 public:
  AvroReader(std::string_view bytes, JsonWriter& out) : bytes_(bytes), out_(out) {}

  Status read(const Type& type) {
    value(type, 0);
    if (at_ < bytes_.size()) fail("bytes follow the value");
    return problem_ == nullptr ? ok() : Error{Errc::malformed, problem_};
  }

 private:
  bool goes_on() const { return problem_ == nullptr && !out_.is_cut(); }
  void fail(const char* why) {
    if (goes_on()) problem_ = why;
  }

  int64_t integer() {
    int64_t number = 0;
    if (!protocol::read_varlong(as_bytes(bytes_), at_, number)) fail("a number is incomplete");
    return number;
  }
  size_t natural() { return static_cast<size_t>(integer()); }  // a negative number exceeds every limit

  std::string_view take(size_t size) {
    const std::string_view taken = bytes_.substr(at_, size);
    if (taken.size() < size) fail("it ends too early");
    at_ += taken.size();
    return taken;
  }

  template <class Number>
  Number little_endian() {
    Number number{};
    const std::string_view taken = take(sizeof number);
    if (taken.size() == sizeof number) std::memcpy(&number, taken.data(), sizeof number);
    return number;
  }

  void whole_number(const Type& type) {
    const int64_t number = integer();
    if (type.kind == Kind::int32 && number != static_cast<int32_t>(number)) return fail("an int is out of range");
    const std::optional<TimeUnit> unit = time_unit(type);
    const std::optional<std::string> time = unit ? moment_text(unit->moment_of(number), unit->form) : std::nullopt;
    time ? out_.string(*time) : out_.number(number);
  }

  void binary(const Type& type, std::string_view bytes) {
    if (!goes_on()) return;
    const Binary form = binary_form(type);
    if (form == Binary::plain) return out_.base64(bytes);
    if (form == Binary::uuid) return out_.string(uuid_text(bytes));
    AvroReader inner(bytes, out_);
    if (form == Binary::duration) {
      out_.raw("{");
      for (const std::string_view part : kDurationParts) {
        out_.member(part);
        out_.number(inner.little_endian<uint32_t>());
      }
      return out_.raw("}");
    }
    const std::string_view unscaled = form == Binary::decimal ? bytes : inner.take(inner.natural());
    const size_t scale = form == Binary::decimal ? static_cast<size_t>(type.scale) : inner.natural();
    if (inner.goes_on() && is_decimal(unscaled, scale)) return out_.raw(decimal_text(unscaled, scale));
    out_.raw(R"({"base64":)");
    out_.base64(bytes);
    out_.raw("}");
  }

  void choice(const Type& type, int depth) {
    const size_t index = natural();
    if (index >= type.children.size()) return fail("a union has no such branch");
    const Type& branch = *type.children[index];
    if (branch.kind == Kind::null || !names_branches(type)) return value(branch, depth + 1);
    out_.raw("{");
    out_.member(branch.label());
    value(branch, depth + 1);
    out_.raw("}");
  }

  void blocks(const Type& type, int depth) {
    const bool is_map = type.kind == Kind::map;
    out_.raw(is_map ? "{" : "[");
    for (int64_t count = integer(); count != 0 && goes_on(); count = integer()) {
      if (count < 0) integer();  // the size of the block
      for (; count != 0 && goes_on(); count += count < 0 ? 1 : -1) {
        is_map ? out_.member(take(natural())) : out_.item();
        value(*type.children.front(), depth + 1);
      }
    }
    out_.raw(is_map ? "}" : "]");
  }

  void value(const Type& type, int depth) {
    if (depth > kNestingMax) return fail("it is nested too deeply");
    switch (type.kind) {
      case Kind::null:
        return out_.raw("null");
      case Kind::boolean: {
        const auto byte = little_endian<uint8_t>();
        return byte > 1 ? fail("a boolean is neither 0 nor 1") : out_.raw(byte == 1 ? "true" : "false");
      }
      case Kind::int32:
      case Kind::int64:
        return whole_number(type);
      case Kind::float32:
        return out_.number(little_endian<float>());
      case Kind::float64:
        return out_.number(little_endian<double>());
      case Kind::bytes:
        return binary(type, take(natural()));
      case Kind::fixed:
        return binary(type, take(static_cast<size_t>(type.size)));
      case Kind::string:
        return out_.string(take(natural()));
      case Kind::enumeration: {
        const size_t index = natural();
        return index < type.symbols.size() ? out_.string(type.symbols[index]) : fail("an enum has no such symbol");
      }
      case Kind::choice:
        return choice(type, depth);
      case Kind::array:
      case Kind::map:
        return blocks(type, depth);
      case Kind::record:
        out_.raw("{");
        for (size_t i = 0; i < type.fields.size() && goes_on(); ++i) {
          out_.member(type.fields[i].name);
          value(*type.fields[i].type, depth + 1);
        }
        return out_.raw("}");
    }
  }

  const std::string_view bytes_;
  JsonWriter& out_;
  size_t at_ = 0;
  const char* problem_ = nullptr;
};

}  // namespace

Status decode(const Type& type, std::string_view bytes, JsonWriter& out) {
  if (!is_bare(type)) return AvroReader(bytes, out).read(type);
  out.base64(bytes);
  return ok();
}

}  // namespace millrace::browse::avro
