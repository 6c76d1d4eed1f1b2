#include "broker/http/server/chunked_body.h"

#include <string_view>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"

namespace millrace::http {

ChunkedBody::Progress ChunkedBody::take(std::string& input, std::string& body, size_t body_bytes_max) {
  constexpr size_t kLineBytesMax = 4096;  // and of all trailers together
  std::string_view rest = input;
  bool is_complete = false;
  while (!is_complete) {
    const std::string_view data = rest.substr(0, data_left_);
    body += data;
    data_left_ -= data.size();
    rest.remove_prefix(data.size());

    const size_t end = rest.substr(0, kLineBytesMax).find("\r\n");
    if (end == std::string_view::npos && rest.size() >= kLineBytesMax) return Progress::malformed;
    if (end == std::string_view::npos) break;
    std::string_view line = rest.substr(0, end);
    rest.remove_prefix(end + 2);
    if (line.find_first_of("\r\n") != std::string_view::npos)
      return Progress::malformed;  // A proxy might end it there.

    if (next_line_ == Line::size) {
      const std::optional<size_t> size = take_number<size_t>(line, 16);
      if (!size || !(line.empty() || trim_start(line).starts_with(';'))) return Progress::malformed;
      if (*size > body_bytes_max - body.size()) return Progress::too_large;
      data_left_ = *size;
      next_line_ = *size == 0 ? Line::trailer : Line::end_of_data;
    } else if (next_line_ == Line::end_of_data) {
      if (!line.empty()) return Progress::malformed;
      next_line_ = Line::size;
    } else {
      trailer_bytes_ += line.size();
      if (trailer_bytes_ > kLineBytesMax) return Progress::malformed;
      is_complete = line.empty();
    }
  }
  input.erase(0, input.size() - rest.size());
  return is_complete ? Progress::complete : Progress::incomplete;
}

}  // namespace millrace::http
