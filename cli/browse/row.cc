#include "cli/browse/row.h"

#include <nlohmann/json.hpp>

#include "cli/browse/record_line.h"

namespace millrace::browse {
namespace {

nlohmann::json json_of_part(const std::optional<Part>& part) {
  if (!part) return nullptr;
  nlohmann::json made{
      {"format", part->format}, {"text", part->text}, {"bytes", part->bytes}, {"truncated", part->is_truncated}};
  if (const auto& id = part->schema)
    made["schemaId"] = id->guid.empty() ? nlohmann::json(id->number) : nlohmann::json(id->guid);
  if (!part->type.empty()) made["type"] = part->type;
  if (!part->problem.empty()) made["problem"] = part->problem;
  return made;
}

}  // namespace

Row make_row(int32_t partition, const Record& record, Decoder& decoder, const RowLimits& limits) {
  Row row{.partition = partition,
          .offset = record.offset,
          .timestamp = record.timestamp,
          .is_aborted = record.is_aborted,
          .key = decoder.show(record.view, Side::key, limits.text_bytes),
          .value = decoder.show(record.view, Side::value, limits.text_bytes)};
  size_t bytes = 0;
  any_header(record.view, [&](std::string_view name, std::optional<std::string_view> value) {
    auto& [label, part] =
        row.headers.emplace_back(plain_part(name, Format::text, limits.text_bytes).text, std::nullopt);
    if (value) part = plain_part(*value, Format::automatic, limits.text_bytes);
    bytes += label.size() + (part ? part->text.size() : 0);
    return row.headers.size() == limits.headers || bytes >= 2 * limits.text_bytes;
  });
  row.omitted_headers = static_cast<size_t>(record.view.header_count) - row.headers.size();
  return row;
}

Row make_line_row(int32_t partition, const Record& record, Decoder& decoder, size_t bytes_max) {
  Row row{partition, record.offset, record.timestamp, record.is_aborted};
  if (record.view.value.value_or(BytesView()).size() > bytes_max) return row;
  row.line = record_line(partition, record, decoder, bytes_max);
  return row;
}

nlohmann::json json_of(const std::string& topic, const Row& row) {
  nlohmann::json headers = nlohmann::json::array();
  for (const auto& [name, value] : row.headers) headers.push_back({{"name", name}, {"value", json_of_part(value)}});
  nlohmann::json made{{"topic", topic},
                      {"partition", row.partition},
                      {"offset", row.offset},
                      {"timestamp", row.timestamp},
                      {"aborted", row.is_aborted},
                      {"key", json_of_part(row.key)},
                      {"value", json_of_part(row.value)},
                      {"headers", std::move(headers)}};
  if (!row.line.empty()) made["line"] = row.line;
  if (row.omitted_headers > 0) made["omittedHeaders"] = row.omitted_headers;
  return made;
}

}  // namespace millrace::browse
