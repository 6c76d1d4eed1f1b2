#include "cli/browse/serde/avro_reader.h"

#include <algorithm>
#include <cstring>

#include "broker/protocol/varint.h"

namespace millrace::browse {
namespace {

constexpr size_t kDecimalBytesMax = 64;  // the conversion takes quadratic time

// `bytes` is a big-endian integer in two's complement, and is not empty.
std::string decimal_text(std::string_view bytes, size_t scale) {
  std::vector<uint8_t> magnitude(bytes.begin(), bytes.end());
  const bool is_negative = magnitude.front() >= 0x80;
  if (is_negative) {
    for (uint8_t& byte : magnitude) byte = static_cast<uint8_t>(~byte);
    for (auto byte = magnitude.rbegin(); byte != magnitude.rend(); ++byte) {
      if (++*byte != 0) break;
    }
  }
  std::string text;
  for (size_t digits = 0; digits <= scale || std::ranges::max(magnitude) > 0; ++digits) {
    if (digits == scale && scale > 0) text += '.';
    unsigned remainder = 0;
    for (uint8_t& byte : magnitude) {
      remainder = remainder * 256 + byte;
      byte = static_cast<uint8_t>(remainder / 10);
      remainder %= 10;
    }
    text += static_cast<char>('0' + remainder);
  }
  if (is_negative) text += '-';
  std::reverse(text.begin(), text.end());
  return text;
}

// An item may take no input, but each one writes output. So the limit of the output also limits the items.
class AvroReader {
 public:
  AvroReader(std::string_view bytes, JsonWriter& out) : bytes_(bytes), out_(out) {}

  Status read(const AvroType& type) {
    value(type, 0);
    if (at_ < bytes_.size()) fail("bytes follow the value");
    return problem_ == nullptr ? ok() : Error{Errc::malformed, problem_};
  }

 private:
  using Kind = AvroType::Kind;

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

  void binary(const AvroType& type, std::string_view bytes) {
    if (!type.scale || bytes.empty() || bytes.size() > kDecimalBytesMax) return out_.base64(bytes);
    out_.raw(decimal_text(bytes, *type.scale));
  }

  void blocks(const AvroType& type, int depth) {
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

  void value(const AvroType& type, int depth) {
    if (depth > kNestingMax) return fail("it is nested too deeply");
    switch (type.kind) {
      case Kind::null:
        return out_.raw("null");
      case Kind::boolean: {
        const auto byte = little_endian<uint8_t>();
        return byte > 1 ? fail("a boolean is neither 0 nor 1") : out_.raw(byte == 1 ? "true" : "false");
      }
      case Kind::integer:
        return out_.number(integer());
      case Kind::float32:
        return out_.number(little_endian<float>());
      case Kind::float64:
        return out_.number(little_endian<double>());
      case Kind::bytes:
        return binary(type, take(natural()));
      case Kind::fixed:
        return binary(type, take(type.size));
      case Kind::string:
        return out_.string(take(natural()));
      case Kind::enumeration: {
        const size_t index = natural();
        return index < type.names.size() ? out_.string(type.names[index]) : fail("an enum has no such symbol");
      }
      case Kind::choice: {
        const size_t index = natural();
        return index < type.children.size() ? value(*type.children[index], depth + 1)
                                            : fail("a union has no such branch");
      }
      case Kind::array:
      case Kind::map:
        return blocks(type, depth);
      case Kind::record:
        out_.raw("{");
        for (size_t i = 0; i < type.children.size() && goes_on(); ++i) {
          out_.member(type.names[i]);
          value(*type.children[i], depth + 1);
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

Status write_avro(const AvroType& type, std::string_view bytes, JsonWriter& out) {
  return AvroReader(bytes, out).read(type);
}

}  // namespace millrace::browse
