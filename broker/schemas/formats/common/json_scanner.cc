#include "broker/schemas/formats/common/json_scanner.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "broker/base/numbers.h"
#include "broker/base/printable.h"
#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

constexpr std::string_view kEscapeLetters = "\"\\/bfnrt", kEscapeMeanings = "\"\\/\b\f\n\r\t";

// What a byte of a string stands for by itself, and after a backslash. 0 ends the run.
constexpr auto kByteMeanings = [] {
  std::array<std::array<char, 256>, 2> meanings{};
  for (size_t byte = ' '; byte < meanings[0].size(); ++byte)
    meanings[0][byte] = byte == '"' ? '\0' : static_cast<char>(byte);
  for (size_t i = 0; i < kEscapeLetters.size(); ++i)
    meanings[1][static_cast<unsigned char>(kEscapeLetters[i])] = kEscapeMeanings[i];
  return meanings;
}();

// Appends some plain characters and short escapes, and returns the bytes that it has read. A schema inside a string has
// an escape every few bytes, so a branch for them would often be mispredicted.
size_t append_unescaped(std::string_view text, std::string& out) {
  std::array<char, 2048> piece;
  text = text.substr(0, piece.size());
  size_t read = 0, written = 0, in_escape = 0;
  for (; read < text.size(); ++read) {
    const auto byte = static_cast<unsigned char>(text[read]);
    const char meaning = kByteMeanings[in_escape][byte];
    if (meaning == 0) break;
    piece[written] = meaning;
    in_escape = ~in_escape & size_t{byte == '\\'};
    written += 1 - in_escape;
  }
  out.append(piece.data(), written);
  return read - in_escape;
}

}  // namespace

void JsonScanner::fail(const std::string& why) {
  if (error_.empty()) {
    const std::string_view before = text_.substr(0, at_), rest = text_.substr(at_);
    error_ = "the JSON is invalid in line " + std::to_string(std::count(before.begin(), before.end(), '\n') + 1) +
             ", column " + std::to_string(at_ - (before.rfind('\n') + 1) + 1) + ": " + why;
    if (rest.empty()) error_ += ", but the text ends";
    if (rest.starts_with("\u00a0")) error_ += ", but there is a non-breaking space";
    if (rest.starts_with("\u201c")) error_ += ", but there is a typographic quotation mark";
  }
  at_ = text_.size();
}

char JsonScanner::skip_blanks() {
  while (at_ < text_.size()) {
    const char c = text_[at_];
    if (c == ' ' || c == '\n' || c == '\r' || c == '\t') {
      ++at_;
    } else if (text_.substr(at_).starts_with("//")) {
      at_ = std::min(text_.find_first_of("\r\n", at_), text_.size());
    } else if (!text_.substr(at_).starts_with("/*")) {
      return c;
    } else if (const size_t end = text_.find("*/", at_ + 2); end != std::string_view::npos) {
      at_ = end + 2;
    } else {
      fail("a comment is not closed");
    }
  }
  return 0;
}

inline bool JsonScanner::take(char wanted) {
  if (at_ == text_.size() || text_[at_] != wanted) return false;
  ++at_;
  return true;
}

inline bool JsonScanner::leave(char closing) {
  if (peek() != closing) return false;
  ++at_;
  --depth_;
  return true;
}

bool JsonScanner::enter(char closing) {
  if (++depth_ > kJsonDepthMax) {
    fail("it is nested more than " + std::to_string(kJsonDepthMax) + " levels deep");
    return false;
  }
  ++at_;
  return !leave(closing);
}

bool JsonScanner::next(char closing) {
  if (leave(closing)) return false;
  if (take(',')) return true;
  fail(std::string("expected ',' or '") + closing + "'");
  return false;
}

std::string_view JsonScanner::key() {
  const std::string_view name = string();
  peek();
  if (!take(':')) fail("expected ':'");
  return name;
}

inline std::string_view JsonScanner::plain_characters() {
  const char* const begin = text_.data() + at_;
  const char* const end = text_.data() + text_.size();
  const char* c = begin;
  while (c != end && *c != '"' && *c != '\\' && static_cast<unsigned char>(*c) >= ' ') ++c;
  const auto size = static_cast<size_t>(c - begin);
  at_ += size;
  return {begin, size};
}

std::string_view JsonScanner::string() {
  peek();
  if (!take('"')) fail("expected a string in double quotes");
  const std::string_view plain = plain_characters();
  if (take('"')) return plain;
  unescaped_ = plain;
  while (take('\\')) {
    unescape();
    at_ += append_unescaped(text_.substr(at_), unescaped_);
    unescaped_ += plain_characters();
  }
  if (!take('"')) fail("expected the end of the string");
  return unescaped_;
}

char32_t JsonScanner::code_unit() {
  const auto unit =
      take('u') && text_.size() - at_ >= 4 ? parse_number<uint16_t>(text_.substr(at_, 4), 16) : std::nullopt;
  if (!unit) {
    fail("expected an escape such as \\n, \\\\ or \\u00e9");
    return 0;
  }
  at_ += 4;
  return *unit;
}

void JsonScanner::unescape() {
  for (size_t i = 0; i < kEscapeLetters.size(); ++i) {
    if (take(kEscapeLetters[i])) return unescaped_.push_back(kEscapeMeanings[i]);
  }
  char32_t character = code_unit();
  if (character >= 0xd800 && character < 0xe000) {
    const char32_t low = take('\\') ? code_unit() : 0;
    if (character >= 0xdc00 || low < 0xdc00 || low >= 0xe000) return fail("expected a complete surrogate pair");
    character = 0x10000 + ((character - 0xd800) << 10) + (low - 0xdc00);
  }
  append_utf8(character, unescaped_);
}

bool JsonScanner::skip_digits() {
  const size_t begin = at_;
  while (at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '9') ++at_;
  return at_ > begin;
}

bool JsonScanner::skip_number() {
  take('-');
  if (!take('0') && !skip_digits()) return false;
  if (take('.') && !skip_digits()) return false;
  if (!take('e') && !take('E')) return true;
  if (!take('+')) take('-');
  return skip_digits();
}

std::string_view JsonScanner::literal() {
  const char first = peek();
  const size_t begin = at_;
  const std::string_view word = first == 't' ? "true" : first == 'f' ? "false" : "null";
  if (text_.substr(at_).starts_with(word)) {
    at_ += word.size();
  } else if (!skip_number()) {
    fail("expected a value");
    return "null";
  }
  return text_.substr(begin, at_ - begin);
}

Status JsonScanner::finish() {
  peek();
  if (at_ < text_.size()) fail("expected the end of the text");
  return error_.empty() ? ok() : invalid_schema(error_);
}

}  // namespace millrace::schemas
