#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/schemas/formats/schema.h"

// What all formats demand of a text, and how their errors quote it.
namespace millrace::schemas {

inline constexpr int kJsonDepthMax = 400;         // of arrays and objects
inline constexpr size_t kFullNameBytesMax = 512;  // of a type of Avro or Protobuf

std::string_view without_byte_order_mark(std::string_view text);
// Refuses a text that is empty, too long, or not UTF-8.
Status check_schema_text(std::string_view text);

// Each full name repeats its namespace. This keeps their memory in proportion to the texts.
class NameBudget {
 public:
  void add_text(size_t bytes) { left_ += kSpareBytes + kFactor * bytes; }
  Status spend(size_t bytes);
  size_t spent() const { return spent_; }

 private:
  static constexpr size_t kFactor = 16, kSpareBytes = size_t{16} << 10;
  size_t left_ = 0, spent_ = 0;
};

size_t bytes_of(const std::vector<std::string>& texts);  // of their memory

// A user's text, shortened and without control characters.
std::string excerpt(std::string_view text, size_t bytes_max = 120);
std::string in_quotes(std::string_view text);

Error invalid_schema(std::string why);
// Adds the name of the referenced schema to an error.
Status within_reference(const Source& source, Status status);

}  // namespace millrace::schemas
