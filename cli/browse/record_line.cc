#include "cli/browse/record_line.h"

namespace millrace::browse {
namespace {

void write_bytes(const std::string& name, std::optional<std::string_view> bytes, JsonWriter& out) {
  const bool is_binary = bytes && !is_utf8(*bytes);
  out.member(is_binary ? name + "Base64" : name);
  if (!bytes) return out.raw("null");
  is_binary ? out.base64(*bytes) : out.string(*bytes);
}

void write_side(const protocol::RecordView& record, Side side, Decoder& decoder, JsonWriter& out) {
  const std::string name = name_of(side);
  if (!bytes_of(record, side)) return write_bytes(name, std::nullopt, out);
  const std::string_view bytes = as_text(*bytes_of(record, side));
  const std::optional<Decoded> decoded = decoder.whole(record, side);
  if (!decoded || !is_json(decoded->json, /*depth=*/1)) return write_bytes(name, bytes, out);
  out.member(name);
  out.raw(decoded->json);
  out.member(name + "Format");
  out.string(decoded->format);
  if (!decoded->frame) return;
  const SchemaId& id = decoded->frame->id;
  out.member(name + "SchemaId");
  id.guid.empty() ? out.number(id.number) : out.string(id.guid);
  if (const std::string type = decoded->type(); !type.empty()) {
    out.member(name + "Type");
    out.string(type);
  }
  if (decoder.format_of(side) == Format::schema && decoded->json != "null") return;  // null alone is a tombstone
  out.member(name + "Checksum");
  out.string(json_checksum(decoded->json));
  out.member(name + "Base64");
  out.base64(bytes);
}

}  // namespace

std::string record_line(int32_t partition, const Record& record, Decoder& decoder, size_t bytes_max) {
  std::string line;
  JsonWriter out(line, bytes_max);
  out.raw(R"({"topic":)");
  out.string(decoder.topic());
  for (const auto& [name, number] :
       {std::pair{"partition", int64_t{partition}}, {"offset", record.offset}, {"timestamp", record.timestamp}}) {
    out.member(name);
    out.number(number);
  }
  if (record.view.header_count > 0) {
    out.raw(R"(,"headers":[)");
    any_header(record.view, [&out](std::string_view name, std::optional<std::string_view> value) {
      out.item();
      out.raw(R"({"name":)");
      out.string(name);
      write_bytes("value", value, out);
      out.raw("}");
      return false;
    });
    out.raw("]");
  }
  write_side(record.view, Side::key, decoder, out);
  write_side(record.view, Side::value, decoder, out);
  out.raw("}");
  if (out.is_cut()) return {};
  return line;
}

}  // namespace millrace::browse
