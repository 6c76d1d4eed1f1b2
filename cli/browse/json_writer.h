#pragma once

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>

namespace millrace::browse {

inline constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";

// Writes JSON text up to a limit, and drops the rest. The cut may split a character.
class JsonWriter {
 public:
  // Replaces the content of `into`, which must outlive the writer.
  JsonWriter(std::string& into, size_t bytes_max = SIZE_MAX / 2) : text_(into), bytes_max_(bytes_max) { text_.clear(); }

  size_t bytes_max() const { return bytes_max_; }
  bool is_cut() const { return is_cut_; }

  void raw(std::string_view text);
  void string(std::string_view text);  // replaces bytes that are not UTF-8
  void base64(std::string_view bytes);
  // These begin an item of an array and a member of an object, with a comma if one is needed.
  void item();
  void member(std::string_view name);

  template <class Number>
  void number(Number value) {
    if (std::isnan(value)) return string("NaN");
    if (std::isinf(value)) return string(value > 0 ? "Infinity" : "-Infinity");
    std::array<char, 32> digits{};
    raw({digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr});
  }

 private:
  std::string& text_;
  const size_t bytes_max_;
  bool is_cut_ = false;
};

std::string quote_json(std::string_view text);

}  // namespace millrace::browse
