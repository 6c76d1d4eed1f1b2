#include "cli/records/record_text.h"

#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/tls/base64.h"
#include "cli/browse/record_line.h"
#include "cli/browse/rounding.h"
#include "cli/output/text.h"
#include "operator/kube/time.h"

namespace millrace::cli {

using kafka_client::NewRecord;

namespace {

using nlohmann::json;

constexpr const char* kBase64Suffix = "Base64";  // "valueBase64" has bytes that are not UTF-8

Error bad(const std::string& why) { return {Errc::invalid_argument, why}; }

Result<std::string> decode(std::string_view text, RecordFormat format) {
  if (format == RecordFormat::text) return std::string(text);
  const std::optional<std::string> bytes = format == RecordFormat::hex ? from_hex(text) : tls::from_base64(text);
  if (!bytes)
    return bad("'" + printable(text.substr(0, 40)) + "' is not " +
               (format == RecordFormat::hex ? "hexadecimal" : "base64"));
  return *bytes;
}

std::string encode(std::string_view bytes, RecordFormat format) {
  if (format == RecordFormat::hex) return to_hex(bytes);
  if (format == RecordFormat::base64) return tls::to_base64(bytes);
  return std::string(bytes);
}

// `name` or `nameBase64` of a JSON object. Null stands for no bytes. Values that are not texts stay JSON.
Result<std::optional<std::string>> member(const json& object, const std::string& name,
                                          const std::optional<std::string>& fallback) {
  if (const auto encoded = object.find(name + kBase64Suffix); encoded != object.end()) {
    if (!encoded->is_string()) return bad(name + kBase64Suffix + " is not a text");
    TRY_ASSIGN(std::string bytes, decode(encoded->get<std::string>(), RecordFormat::base64));
    return std::optional(std::move(bytes));
  }
  const auto found = object.find(name);
  if (found == object.end()) return fallback;
  if (found->is_null()) return std::optional<std::string>();
  return std::optional(found->is_string() ? found->get<std::string>() : found->dump());
}

// [{"name": "a", "value": "1"}], or {"a": "1"} for people.
Status read_headers(const json& headers, NewRecord& record) {
  if (headers.is_object()) {
    for (const auto& [name, value] : headers.items()) {
      TRY_ASSIGN(auto bytes, member(headers, name, std::nullopt));
      record.headers.emplace_back(name, std::move(bytes));
    }
    return ok();
  }
  if (!headers.is_array()) return bad("headers is neither a list nor an object");
  for (const json& header : headers) {
    if (!header.is_object() || !header.contains("name") || !header["name"].is_string()) {
      return bad("a header has no name");
    }
    TRY_ASSIGN(auto bytes, member(header, "value", std::nullopt));
    record.headers.emplace_back(header["name"].get<std::string>(), std::move(bytes));
  }
  return ok();
}

Status encode_side(std::string_view text, browse::Side side, const browse::Encoding& how, const ParseRules& rules,
                   NewRecord& record) {
  return rules.encoder == nullptr ? ok() : rules.encoder->encode(text, side, how, record);
}

bool names_schema_type(const std::string& format) {
  return format == "avro" || format == "protobuf" || format == "json-schema";
}

std::string member_text(const json& object, const std::string& name) {
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? ""
         : found->is_string()                      ? found->get<std::string>()
                                                   : found->dump();
}

// Completes `how` from members such as valueFormat.
Result<browse::Encoding> encoding_in(const json& object, const std::string& name, browse::Encoding how) {
  const std::string format = member_text(object, name + "Format"), id = member_text(object, name + "SchemaId");
  if (how.format == browse::Format::automatic && !format.empty()) {
    const auto named = names_schema_type(format) ? browse::Format::schema : browse::format_named(format);
    if (!named || named == browse::Format::hex)
      return bad(name + "Format must be auto, text, schema, short, int, long, float or double");
    how.format = *named;
  }
  if (!how.id && !id.empty()) {
    how.id = browse::parse_schema_id(id);
    if (!how.id) return bad(name + "SchemaId is neither a positive number nor a GUID");
  }
  if (how.type.empty()) how.type = member_text(object, name + "Type");
  return how;
}

// `decoded` counts only if it matches the checksum, because the record may have come from another registry.
Result<std::string> with_stored_digits(std::string_view text, std::string_view decoded, const std::string& checksum,
                                       const std::string& name) {
  const bool is_original = browse::is_json(decoded) && browse::json_checksum(decoded) == checksum;
  if (text == decoded || (!is_original && browse::json_checksum(text) == checksum)) return std::string(text);
  Result<std::string> restored = browse::undo_rounding(text, is_original ? decoded : std::string_view());
  if (!restored)
    return bad(restored.error().context + "; if the " + name + " is right, remove " + name + kBase64Suffix);
  return restored;
}

// It takes decoded values from the line itself, because the parsed object has rounded their numbers.
Status read_side(std::string_view line, json& object, browse::Side side, const ParseRules& rules, NewRecord& record) {
  const std::string name = browse::name_of(side), checksum = member_text(object, name + "Checksum");
  const browse::Encoding& given = side == browse::Side::key ? rules.key : rules.value;
  std::optional<std::string_view> exact = browse::find_json(line, {name});
  std::optional<std::string>& part = side == browse::Side::key ? record.key : record.value;
  TRY_ASSIGN(part, member(object, name, part));
  if (!part) return ok();
  TRY_ASSIGN(browse::Encoding how, encoding_in(object, name, given));
  std::string restored;
  if (object.contains(name + kBase64Suffix)) {
    const std::optional<browse::Framed> stored = browse::frame_in(record, side, *part);
    const bool has_other_schema = !how.subject.empty() || (how.id && stored && how.id != stored->id);
    if (!exact || checksum.empty())
      return stored && has_other_schema ? Status(browse::already_encoded(side, stored->id)) : ok();
    const bool is_edited = browse::json_checksum(*exact) != checksum;
    if (!is_edited && !has_other_schema && !given.id) return ok();
    if (stored && rules.encoder != nullptr) {
      TRY_ASSIGN(restored, with_stored_digits(*exact, rules.encoder->decoded(*stored, side), checksum, name));
      exact = restored;
    }
    object.erase(name + kBase64Suffix);
    if (is_edited || *exact != "null") {  // A null that was decoded is not a tombstone.
      TRY_ASSIGN(part, member(object, name, std::nullopt));
    }
    if (!part) return ok();
  }
  how.is_json = exact && (!exact->starts_with('"') || names_schema_type(member_text(object, name + "Format")));
  how.is_copy = exact && !how.is_json && object.contains("offset");
  return encode_side(how.is_json ? *exact : std::string_view(*part), side, how, rules, record);
}

bool is_record_member(std::string_view name) {
  if (!name.starts_with("key") && !name.starts_with("value"))
    return name == "topic" || name == "partition" || name == "offset" || name == "timestamp" || name == "headers";
  name.remove_prefix(name.starts_with("key") ? 3 : 5);
  return name.empty() || name == kBase64Suffix || name == "Format" || name == "SchemaId" || name == "Type" ||
         name == "Checksum";
}

Result<NewRecord> parse_json(std::string_view line, const ParseRules& rules) {
  json object = json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return bad("it is not a JSON object such as {\"key\": \"a\", \"value\": \"b\"}");
  for (const auto& [name, value] : object.items()) {
    if (!is_record_member(name)) {
      return bad("'" + printable(name) +
                 "' is not a member of records; they have key, value, headers, partition and "
                 "timestamp");
    }
  }
  NewRecord record = rules.defaults;
  if (const auto partition = object.find("partition"); partition != object.end() && !rules.ignores_partitions) {
    const int64_t index = partition->is_number_integer() ? partition->get<int64_t>() : -1;
    if (index < 0 || index > INT32_MAX) return bad("partition is not the number of a partition");
    record.partition = PartitionIndex(static_cast<int32_t>(index));
  }
  if (const auto time = object.find("timestamp"); time != object.end()) {
    if (!time->is_number_integer() || time->get<int64_t>() < kNoTimestamp) {
      return bad("timestamp is not a number of milliseconds since 1970");
    }
    record.timestamp = time->get<int64_t>();
  }
  if (const auto headers = object.find("headers"); headers != object.end()) TRY(read_headers(*headers, record));
  for (const browse::Side side : {browse::Side::key, browse::Side::value})
    TRY(read_side(line, object, side, rules, record));
  return record;
}

// Removes the key and the separator from the line.
Status take_key(std::string_view& line, const ParseRules& rules, NewRecord& record) {
  const std::string& separator = *rules.key_separator;
  size_t at = line.find(separator);
  if (at == std::string_view::npos)
    return bad("it has no key, because '" + printable(separator) + "' does not occur in it");
  TRY_ASSIGN(record.key, decode(line.substr(0, at), rules.format));
  const Status encoded =
      rules.format == RecordFormat::text ? encode_side(*record.key, browse::Side::key, rules.key, rules, record) : ok();
  if (!encoded && at == 0 && encoded.error().code == Errc::invalid_argument) {
    record.key.reset();  // as `records consume` prints it
  } else if (!encoded) {
    // The separator may also occur within the JSON of the key.
    at = line.find(separator, browse::find_json(line, {}).value_or("").size());
    if (at == std::string_view::npos) return encoded.error();
    TRY(encode_side(line.substr(0, at), browse::Side::key, rules.key, rules, record));
  }
  line.remove_prefix(at + separator.size());
  return ok();
}

void append_side(std::string& out, const protocol::RecordView& record, browse::Side side, browse::Decoder& decoder,
                 const PrintRules& rules) {
  const std::string_view bytes = as_text(browse::bytes_of(record, side).value_or(BytesView()));
  if (rules.format != RecordFormat::text) {
    out += encode(bytes, rules.format);
  } else if (const std::optional<browse::Decoded> decoded = decoder.whole(record, side)) {
    std::string text(decoded->json);
    if (const std::string type = decoded->type();
        decoded->schema && decoded->schema->needs_name(type) && text.starts_with('{'))
      text.insert(1, R"("@type":)" + browse::quote_json(type) + (text == "{}" ? "" : ","));
    out += printable_json(std::move(text));
  } else if (side == browse::Side::key || rules.is_terminal) {
    out += printable(bytes);
  } else {
    out += bytes;
  }
}

// With milliseconds: "2026-12-24T07:18:04.123Z".
std::string time_words(Timestamp time) {
  if (time < 0) return "-";
  return kube::milli_time_text(time);
}

// "a=1,b=2"
std::string header_words(const protocol::RecordView& record) {
  std::string words;
  browse::any_header(record, [&words](std::string_view name, std::optional<std::string_view> value) {
    words += (words.empty() ? "" : ",") + printable(name) + "=" + printable(value.value_or(""));
    return false;
  });
  return words;
}

}  // namespace

std::optional<RecordFormat> record_format_of(std::string_view name) {
  if (name == "text") return RecordFormat::text;
  if (name == "json") return RecordFormat::json;
  if (name == "hex") return RecordFormat::hex;
  if (name == "base64") return RecordFormat::base64;
  return std::nullopt;
}

Result<NewRecord> parse_record(std::string_view line, const ParseRules& rules) {
  if (rules.format == RecordFormat::json) return parse_json(line, rules);
  NewRecord record = rules.defaults;
  if (rules.key_separator) {
    TRY(take_key(line, rules, record));
  } else if (record.key) {
    TRY(encode_side(*record.key, browse::Side::key, rules.key, rules, record));
  }
  TRY_ASSIGN(record.value, decode(line, rules.format));
  if (rules.format == RecordFormat::text) TRY(encode_side(line, browse::Side::value, rules.value, rules, record));
  return record;
}

void append_record(std::string& out, int32_t partition, const browse::Record& record, browse::Decoder& decoder,
                   const PrintRules& rules) {
  if (rules.format == RecordFormat::json) {
    out.append(printable_json(browse::record_line(partition, record, decoder))).append("\n");
    return;
  }
  const auto add = [&out](const std::string& field) { out.append(field).append("\t"); };
  if (rules.with_topic) add(decoder.topic());
  if (rules.with_partition) add(std::to_string(partition));
  if (rules.with_offset) add(std::to_string(record.offset));
  if (rules.with_time) add(time_words(record.timestamp));
  if (rules.with_headers) add(header_words(record.view));
  if (rules.with_key) {
    append_side(out, record.view, browse::Side::key, decoder, rules);
    out += '\t';
  }
  append_side(out, record.view, browse::Side::value, decoder, rules);
  out += '\n';
}

}  // namespace millrace::cli
