#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace millrace::http {

// Decodes a body with the chunked transfer coding (RFC 9112, section 7.1). It ignores extensions and trailers.
class ChunkedBody {
 public:
  enum class Progress : uint8_t { incomplete, complete, malformed, too_large };

  // Moves the data at the front of `input` to `body`. Bytes after the end of the body stay in `input`.
  Progress take(std::string& input, std::string& body, size_t body_bytes_max);

 private:
  enum class Line : uint8_t { size, end_of_data, trailer };

  Line next_line_ = Line::size;
  size_t data_left_ = 0;
  size_t trailer_bytes_ = 0;
};

}  // namespace millrace::http
