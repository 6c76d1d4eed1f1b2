#include "cli/browse/serde/json_input.h"

#include <algorithm>
#include <bit>
#include <charconv>

#include "broker/base/numbers.h"
#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/tls/base64.h"
#include "cli/browse/serde/decimals.h"

namespace millrace::browse {
namespace {

constexpr int kVisitDepthMax = 256;
constexpr int64_t kWorkBase = 200'000, kWorkPerByte = 20, kBytesPerWork = 32;

std::string excerpt(std::string_view text) {
  constexpr size_t kBytesMax = 80;
  return printable(text.substr(0, kBytesMax)) + (text.size() > kBytesMax ? "..." : "");
}

}  // namespace

JsonInput::Step::Step(JsonInput& input, std::string_view member) : input_(input), size_(input.path_.size()) {
  constexpr size_t kNameBytesMax = 100;
  input.path_.append(size_ > 0 ? "." : "").append(member.empty() ? "\"\"" : member.substr(0, kNameBytesMax));
}

JsonInput::Step::Step(JsonInput& input, size_t index) : input_(input), size_(input.path_.size()) {
  input.path_.append("[").append(std::to_string(index)).append("]");
}

JsonInput::JsonInput(const JsonValue& root) : work_left_(kWorkBase + kWorkPerByte * std::ssize(root.text)) {}

Status JsonInput::visit(const JsonValue& value, int depth) {
  work_left_ = depth > kVisitDepthMax ? -1 : work_left_ - 1 - std::ssize(value.text) / kBytesPerWork;
  if (!is_exhausted()) return ok();
  return Error{Errc::invalid_argument, "it is nested too deeply, or the schema leaves too many alternatives to try"};
}

Error JsonInput::wrong(const std::string& predicate) {
  error_path_size_ = path_.size();
  return {Errc::invalid_argument, (path_.empty() ? "it" : "the field " + printable(path_)) + " " + predicate};
}

Error JsonInput::expected(const std::string& what, const JsonValue& value) {
  return wrong("must be " + what + ", not " + excerpt(value.text));
}

Error JsonInput::unknown_field(const std::string& type, const std::vector<std::string>& fields) {
  return wrong("does not exist in " + excerpt(type) + (fields.empty() ? "" : ", which has " + some_of(fields)));
}

Result<uint64_t> JsonInput::integer(const JsonValue& value, int64_t min, uint64_t max) {
  constexpr int64_t kDigitsMax = 20;
  const std::string text = value.content();
  if (!is_json_number(text)) return expected("an integer", value);
  ExactNumber number = exact_number(text);
  if (number.decimal_places() > 0) return expected("an integer", value);
  number.digits.resize(static_cast<size_t>(std::clamp<int64_t>(number.exponent, 1, kDigitsMax + 1)), '0');
  const std::optional<uint64_t> magnitude = parse_number<uint64_t>(number.digits);
  if (!magnitude || *magnitude > (number.sign < 0 ? 0 - static_cast<uint64_t>(min) : max))
    return expected("an integer from " + std::to_string(min) + " to " + std::to_string(max), value);
  return number.sign < 0 ? 0 - *magnitude : *magnitude;
}

Result<uint64_t> JsonInput::real(const JsonValue& value, bool is_double) {
  const std::string text = value.content();
  if (!is_json_number(text) && text != "NaN" && text != "Infinity" && text != "-Infinity")
    return expected("a number", value);
  double wide = 0;
  float narrow = 0;
  const char* const end = text.data() + text.size();
  if ((is_double ? std::from_chars(text.data(), end, wide) : std::from_chars(text.data(), end, narrow)).ec !=
      std::errc{})
    return expected(is_double ? "within the range of a double" : "within the range of a float", value);
  return is_double ? std::bit_cast<uint64_t>(wide) : uint64_t{std::bit_cast<uint32_t>(narrow)};
}

Result<JsonInput::Decimal> JsonInput::decimal(const JsonValue& value, size_t precision, std::optional<size_t> scale) {
  const std::string text = value.content();
  if (!is_json_number(text)) return expected("a decimal number", value);
  ExactNumber number = exact_number(text);
  if (!scale) {
    const size_t point = text.find_last_of(".eE");
    const bool is_plain = point != std::string::npos && text[point] == '.';
    scale = std::min(kDecimalDigitsMax, is_plain ? text.size() - point - 1
                                                 : static_cast<size_t>(std::max<int64_t>(number.decimal_places(), 0)));
  }
  const auto places = static_cast<int64_t>(*scale);
  if (number.decimal_places() > places)
    return expected("a number with at most " + std::to_string(places) + " decimal places", value);
  const size_t digits = number.sign == 0 ? 1 : static_cast<size_t>(number.exponent + places);
  if (precision == 0 || precision > kDecimalDigitsMax) precision = kDecimalDigitsMax;
  if (digits > precision) {
    return expected("a number with at most " + std::to_string(precision) + " digits, including " +
                        std::to_string(places) + " decimal places",
                    value);
  }
  number.digits.resize(digits, '0');
  return Decimal{decimal_bytes(number.digits, number.sign < 0), digits, *scale};
}

Result<std::string> JsonInput::string(const JsonValue& value) {
  if (!value.is_string()) return expected("a string", value);
  std::string text = value.content();
  if (!is_utf8(text)) return wrong("has half of a surrogate pair");
  return text;
}

Result<std::string> JsonInput::base64(const JsonValue& value) {
  std::optional<std::string> bytes = value.is_string() ? tls::from_base64(value.content()) : std::nullopt;
  if (!bytes) return expected("bytes in Base64", value);
  return *std::move(bytes);
}

std::string some_of(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < names.size() && i <= kNamesShownMax; ++i)
    text.append(i > 0 ? ", " : "").append(i < kNamesShownMax ? excerpt(names[i]) : "...");
  return text;
}

bool is_name_of(std::string_view name, std::string_view full_name) {
  return full_name == name || (full_name.ends_with(name) && full_name[full_name.size() - name.size() - 1] == '.');
}

void append_little_endian(std::string& out, uint64_t bits, size_t size) {
  for (; size > 0; --size, bits >>= 8) out += static_cast<char>(bits);
}

void append_base128(std::string& out, uint64_t bits) {
  for (; bits >= 0x80; bits >>= 7) out += static_cast<char>(bits | 0x80);
  out += static_cast<char>(bits);
}

}  // namespace millrace::browse
