#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/browse/json_text.h"

namespace millrace::browse {

// What the encoders share: the path of the current field, the limit of their work, and the conversion of scalars.
// Errors are invalid_argument, with a clause that begins with the field.
class JsonInput {
 public:
  // Extends the path for as long as it exists.
  class Step {
   public:
    Step(JsonInput& input, std::string_view member);
    Step(JsonInput& input, size_t index);
    ~Step() { input_.path_.resize(size_); }
    Step(const Step&) = delete;
    Step& operator=(const Step&) = delete;

   private:
    JsonInput& input_;
    const size_t size_;
  };
  struct Decimal {
    std::string bytes;
    size_t digits = 0, scale = 0;
  };

  explicit JsonInput(const JsonValue& root);

  // Counts the visit of a value. Unions and references could otherwise take exponential time. A failure is final.
  Status visit(const JsonValue& value, int depth);
  bool is_exhausted() const { return work_left_ < 0; }

  Error wrong(const std::string& predicate);  // such as "is missing"
  Error expected(const std::string& what, const JsonValue& value);
  Error unknown_field(const std::string& type, const std::vector<std::string>& fields);
  // Whether the last error is about something within the current value.
  bool was_error_inside() const { return error_path_size_ > path_.size(); }

  // Numbers may also be strings, because many programs cannot write large ones otherwise. These two return the bits.
  Result<uint64_t> integer(const JsonValue& value, int64_t min, uint64_t max);
  Result<uint64_t> real(const JsonValue& value, bool is_double);
  // Without a scale, it keeps the decimal places as they are written.
  Result<Decimal> decimal(const JsonValue& value, size_t precision, std::optional<size_t> scale);
  Result<std::string> string(const JsonValue& value);
  Result<std::string> base64(const JsonValue& value);

 private:
  std::string path_;
  size_t error_path_size_ = 0;
  int64_t work_left_;
};

inline constexpr size_t kNamesShownMax = 12;
// Lists the first names, for a message.
std::string some_of(const std::vector<std::string>& names);
// Whether `name` is the full name, or its end after a period.
bool is_name_of(std::string_view name, std::string_view full_name);
void append_little_endian(std::string& out, uint64_t bits, size_t size);
void append_base128(std::string& out, uint64_t bits);
constexpr uint64_t zigzag(uint64_t bits) { return (bits << 1) ^ (0 - (bits >> 63)); }

}  // namespace millrace::browse
