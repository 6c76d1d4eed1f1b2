#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/kafka_client/records/producer.h"
#include "cli/browse/decoder.h"
#include "cli/browse/encoder.h"

// Records as text, for `records produce` and `records consume`. docs/reference/cli.md describes the formats.
namespace millrace::cli {

enum class RecordFormat : uint8_t { text, json, hex, base64 };
std::optional<RecordFormat> record_format_of(std::string_view name);

struct ParseRules {
  RecordFormat format = RecordFormat::text;
  std::optional<std::string> key_separator;  // the key is before the first occurrence on a line
  bool ignores_partitions = false;           // of JSON records
  browse::Encoder* encoder = nullptr;        // null: nothing is encoded
  browse::Encoding key{}, value{};           // They take precedence over what a JSON record says.
  kafka_client::NewRecord defaults;          // for what a line does not say
};
// The record of a line. The message of an error says what is wrong with the line, or with the schema registry.
Result<kafka_client::NewRecord> parse_record(std::string_view line, const ParseRules& rules);

// What stands before the value on a line, in this order and separated by tabs.
struct PrintRules {
  RecordFormat format = RecordFormat::text;
  bool with_topic = false;
  bool with_partition = false;
  bool with_offset = false;
  bool with_time = false;
  bool with_headers = false;
  bool with_key = false;
  bool is_terminal = false;  // control characters in values are escaped
};
// Appends the record and a line end. The formats hex and base64 show the bytes without decoding them.
void append_record(std::string& out, int32_t partition, const browse::Record& record, browse::Decoder& decoder,
                   const PrintRules& rules);

}  // namespace millrace::cli
