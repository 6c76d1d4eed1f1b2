#include "cli/browse/json_text.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstdint>
#include <tuple>

#include "broker/base/crc32c.h"
#include "broker/base/numbers.h"
#include "broker/base/printable.h"
#include "broker/base/strings.h"

namespace millrace::browse {
namespace {

constexpr int kJsonDepthMax = 200;
constexpr size_t kJsonValuesMax = 1'000'000;
constexpr std::string_view kEscapeLetters = "\"\\/bfnrt", kEscapedCharacters = "\"\\/\b\f\n\r\t";
constexpr size_t kUnitBytes = 6;  // of an escaped UTF-16 code unit

std::optional<uint16_t> escaped_unit(std::string_view text) {
  if (text.size() < kUnitBytes || !text.starts_with("\\u")) return std::nullopt;
  return parse_number<uint16_t>(text.substr(2, kUnitBytes - 2), 16);
}

// The finalizer of SplitMix64.
uint64_t scrambled(uint64_t bits) {
  bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
  return bits ^ bits >> 31;
}

// Each method consumes what it is named after, and returns whether that was there.
class JsonReader {
 public:
  explicit JsonReader(std::string_view text) : rest_(text) {}
  std::string_view rest() const { return rest_; }

  std::optional<std::string_view> value_text(int depth = 0) {
    blanks();
    const std::string_view begin = rest_;
    if (!value(depth)) return std::nullopt;
    return begin.substr(0, begin.size() - rest_.size());
  }

  bool up_to(const std::string& name) {
    if (!token('{')) return false;
    do {
      const auto key = value_text();
      if (!key || !key->starts_with('"') || !token(':')) return false;
      const bool is_plain = key->find('\\') == std::string_view::npos;
      if (is_plain ? key->substr(1, key->size() - 2) == name : unquote_json(*key) == name) return true;
    } while (value(0) && token(','));
    return false;
  }

  bool up_to(size_t index) {
    if (!token('[')) return false;
    for (; index > 0; --index) {
      if (!value(0) || !token(',')) return false;
    }
    return true;
  }

  // Only for valid text. Fails when no values are left.
  bool tree(JsonValue& into, size_t& values_left) {
    if (values_left-- == 0) return false;
    blanks();
    const std::string_view begin = rest_;
    if (const bool is_object = letter('{'); is_object || letter('[')) {
      for (; !token(is_object ? '}' : ']'); token(',')) {
        JsonValue& item = into.items.emplace_back();
        if (is_object) item.name = unquote_json(*value_text());
        token(':');
        if (!tree(item, values_left)) return false;
      }
    } else {
      value(0);
    }
    into.text = begin.substr(0, begin.size() - rest_.size());
    return true;
  }

  // Only for valid text.
  uint64_t hash() {
    blanks();
    uint64_t sum = scrambled(static_cast<uint8_t>(rest_.front()));
    if (const bool is_object = letter('{'); is_object || letter('[')) {
      for (uint64_t index = 0; !token(is_object ? '}' : ']'); token(',')) {
        const uint64_t place = is_object ? hash() : ++index;
        token(':');
        sum += scrambled(scrambled(place) + hash());
      }
      return sum;
    }
    const std::string_view text = *value_text();
    if (text.starts_with('"')) return sum + crc32c(as_bytes(unquote_json(text)));
    double real = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), real).ec != std::errc{}) return crc32c(as_bytes(text));
    return real == 0 ? 0 : std::bit_cast<uint64_t>(real);
  }

  bool number() {
    letter('-');
    if (!letter('0') && !digits()) return false;
    if (letter('.') && !digits()) return false;
    if (!letter('e') && !letter('E')) return true;
    if (!letter('+')) letter('-');
    return digits();
  }

 private:
  bool letter(char wanted) {
    if (!rest_.starts_with(wanted)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  bool word(std::string_view wanted) {
    if (!rest_.starts_with(wanted)) return false;
    rest_.remove_prefix(wanted.size());
    return true;
  }
  void blanks() {
    while (letter(' ') || letter('\n') || letter('\t') || letter('\r')) {
    }
  }
  bool token(char wanted) {
    blanks();
    return letter(wanted);
  }
  bool digits() {
    const size_t before = rest_.size();
    while (!rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9') rest_.remove_prefix(1);
    return rest_.size() < before;
  }

  bool rest_of_string() {
    for (size_t at = 0, size = 1; at < rest_.size() && size > 0; at += size) {
      const auto byte = static_cast<uint8_t>(rest_[at]);
      if (byte == '"') {
        rest_.remove_prefix(at + 1);
        return true;
      }
      if (byte == '\\') {
        const bool is_short = at + 1 < rest_.size() && kEscapeLetters.find(rest_[at + 1]) != std::string_view::npos;
        size = is_short ? 2 : escaped_unit(rest_.substr(at)) ? kUnitBytes : 0;
      } else {
        size = byte < 0x20 ? 0 : byte < 0x80 ? 1 : character_bytes(rest_.substr(at));
      }
    }
    return false;
  }

  bool value(int depth) {
    if (token('"')) return rest_of_string();
    const bool is_object = letter('{');
    if (!is_object && !letter('[')) return word("true") || word("false") || word("null") || number();
    if (depth == kJsonDepthMax) return false;
    const char end = is_object ? '}' : ']';
    if (token(end)) return true;
    do {
      if (is_object && !(token('"') && rest_of_string() && token(':'))) return false;
      if (!value(depth + 1)) return false;
    } while (token(','));
    return token(end);
  }

  std::string_view rest_;
};

}  // namespace

ExactNumber exact_number(std::string_view text) {
  ExactNumber number{.sign = text.starts_with('-') ? -1 : 1};
  text = trim_start(text, "-");
  if (const size_t at = text.find_first_of("eE"); at != std::string_view::npos) {
    const std::string_view power = trim_start(text.substr(at + 1), "+");
    number.exponent = leading_number<int32_t>(power).value_or(power.starts_with('-') ? INT32_MIN : INT32_MAX);
    text = text.substr(0, at);
  }
  const size_t point = std::min(text.find('.'), text.size()), first = text.find_first_not_of("0.");
  if (first == std::string_view::npos) return {};
  number.exponent += static_cast<int64_t>(point) - static_cast<int64_t>(first) + (first > point ? 1 : 0);
  number.digits = trim(text, "0.");
  std::erase(number.digits, '.');
  return number;
}

std::string JsonValue::content() const { return is_string() ? unquote_json(text) : std::string(text); }

const JsonValue* JsonValue::find(std::string_view member) const {
  if (!is_object()) return nullptr;
  for (const JsonValue& item : items) {
    if (item.name == member) return &item;
  }
  return nullptr;
}

Result<JsonValue> parse_json(std::string_view text) {
  JsonReader reader(text);
  if (!reader.value_text() || !trim(reader.rest()).empty()) {
    if (!is_utf8(text)) return Error{Errc::invalid_argument, "it is not valid UTF-8"};
    if (trim(reader.rest()).empty()) return Error{Errc::invalid_argument, "the JSON ends too early"};
    return Error{Errc::invalid_argument, "it is not valid JSON at '" + printable(reader.rest().substr(0, 20)) + "'"};
  }
  JsonValue root;
  size_t values_left = kJsonValuesMax;
  if (JsonReader(text).tree(root, values_left)) return root;
  return Error{Errc::invalid_argument, "it has more than a million values"};
}

std::string canonical_json(const JsonValue& value) {
  const auto sized = [](const std::string& text) { return std::to_string(text.size()) + '"' + text; };
  if (value.is_string()) return sized(value.content());
  if (value.is_number()) {
    const ExactNumber number = exact_number(value.text);
    return (number.sign < 0 ? "-." : ".") + number.digits + "e" + std::to_string(number.exponent);
  }
  std::vector<std::string> parts;
  for (const JsonValue& item : value.items) parts.push_back(sized(item.name) + canonical_json(item));
  if (value.is_object()) std::sort(parts.begin(), parts.end());
  return value.text.front() + join(parts, ",") + value.text.back();
}

std::string json_checksum(std::string_view text) { return std::to_string(scrambled(JsonReader(text).hash()) >> 16); }

std::string compact_json(std::string_view text) {
  std::string compact;
  while (!(text = trim_start(text)).empty()) {
    const std::string_view piece = text.starts_with('"') ? JsonReader(text).value_text().value_or(text)
                                                         : text.substr(0, text.find_first_of("\" \t\r\n"));
    compact += piece;
    text.remove_prefix(piece.size());
  }
  return compact;
}

bool is_json(std::string_view text, int depth) {
  JsonReader reader(text);
  return reader.value_text(depth) && trim(reader.rest()).empty();
}

bool is_json_number(std::string_view text) {
  JsonReader reader(text);
  return reader.number() && reader.rest().empty();
}

std::optional<std::string_view> find_json(std::string_view text, const JsonPath& path) {
  JsonReader reader(text);
  for (const auto& step : path) {
    if (!std::visit([&](const auto& place) { return reader.up_to(place); }, step)) return std::nullopt;
  }
  return reader.value_text();
}

std::string unquote_json(std::string_view quoted) {
  std::string text;
  for (std::string_view rest = quoted.substr(1, quoted.size() - 2); !rest.empty();) {
    if (const size_t plain = std::min(rest.find('\\'), rest.size()); plain > 0) {
      text += rest.substr(0, plain);
      rest.remove_prefix(plain);
    } else if (const auto unit = escaped_unit(rest)) {
      rest.remove_prefix(kUnitBytes);
      const uint32_t high = *unit, low = escaped_unit(rest).value_or(0);
      const bool is_pair = (high & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00;
      if (is_pair) rest.remove_prefix(kUnitBytes);
      append_utf8(is_pair ? 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff) : high, text);
    } else {
      text += kEscapedCharacters[kEscapeLetters.find(rest[1])];
      rest.remove_prefix(2);
    }
  }
  return text;
}

std::strong_ordering compare_json_numbers(std::string_view a, std::string_view b) {
  const ExactNumber x = exact_number(a), y = exact_number(b);
  if (x.sign != y.sign) return x.sign <=> y.sign;
  const std::strong_ordering magnitude = std::tie(x.exponent, x.digits) <=> std::tie(y.exponent, y.digits);
  return x.sign < 0 ? 0 <=> magnitude : magnitude;
}

}  // namespace millrace::browse
