#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace millrace::schemas {

// Reads JSON with comments, piece by piece and without copying it. Parsers and sketches share it, so that they agree
// on every text. It bounds the nesting. After an error it behaves as at the end, so callers check only finish().
class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : text_(text) {}

  // The first character of the next piece, or 0 at the end.
  char peek() { return at_ < text_.size() && text_[at_] > ' ' && text_[at_] != '/' ? text_[at_] : skip_blanks(); }

  // Both return whether an element or member follows. enter() consumes the bracket that peek() has shown.
  bool enter(char closing);
  bool next(char closing);

  // A result is valid until the next call of one of these.
  std::string_view key();
  std::string_view string();
  std::string_view literal();  // a number, true, false or null

  Status finish();

 private:
  char skip_blanks();
  bool take(char wanted);
  bool leave(char closing);
  bool skip_digits();
  bool skip_number();
  std::string_view plain_characters();
  void unescape();
  char32_t code_unit();
  void fail(const std::string& why);

  std::string_view text_;
  size_t at_ = 0;
  int depth_ = 0;
  std::string unescaped_;
  std::string error_;
};

}  // namespace millrace::schemas
