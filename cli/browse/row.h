#pragma once

#include <nlohmann/json_fwd.hpp>

#include "cli/browse/decoder.h"

namespace millrace::browse {

struct RowLimits {
  size_t text_bytes;  // of each part; all headers together get about twice as much
  size_t headers;
};
inline constexpr RowLimits kPreview{size_t{2} << 10, 32}, kInFull{size_t{256} << 10, 1000},
    kComplete{kWholeBytesMax, 100'000};

// A record for people.
struct Row {
  int32_t partition = 0;
  int64_t offset = 0;
  Timestamp timestamp = kNoTimestamp;
  bool is_aborted = false;
  std::optional<Part> key{}, value{};
  std::vector<std::pair<std::string, std::optional<Part>>> headers{};
  size_t omitted_headers = 0;
  std::string line{};  // see record_line()
};

Row make_row(int32_t partition, const Record& record, Decoder& decoder, const RowLimits& limits);
// A row that has only its place, and its line unless that is longer than `bytes_max`.
Row make_line_row(int32_t partition, const Record& record, Decoder& decoder, size_t bytes_max);
// browse.h describes the result.
nlohmann::json json_of(const std::string& topic, const Row& row);

}  // namespace millrace::browse
