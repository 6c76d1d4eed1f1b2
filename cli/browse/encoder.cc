#include "cli/browse/encoder.h"

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "cli/browse/decoder.h"

namespace millrace::browse {

Result<Encoded> encode_text(const Schema& schema, std::string_view text, const std::string& type, bool is_strict) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return Error{Errc::invalid_argument, "it is UTF-16; save it as UTF-8"};
  const Result<JsonValue> value = parse_json(text);
  Result<Encoded> encoded = value ? schema.encode(*value, type) : value.error();
  // A mistake in a document must not turn it into a string.
  if (encoded || is_strict || trim_start(text).find_first_of("{[\"") == 0 || !is_utf8(text)) return encoded;
  if (value) {  // Nor may a number that is out of range, unless the schema asks for a string.
    std::string example;
    JsonWriter out(example, 1);
    schema.write_example(type, out);
    // The example of an optional value is null. It is a string if it takes any word, and no number.
    const bool is_optional_string =
        example == "n" && schema.encode({.text = R"("?")"}, type) && !schema.encode({.text = "0"}, type);
    if (example != "\"" && !is_optional_string) return encoded;
  }
  Result<Encoded> as_string = schema.encode({.text = quote_json(text)}, type);
  return as_string || !value ? std::move(as_string) : std::move(encoded);
}

std::optional<Framed> frame_in(const kafka_client::NewRecord& record, Side side, std::string_view bytes) {
  std::string_view header;
  for (const auto& [name, value] : record.headers) {
    if (name == id_header(side)) header = value ? std::string_view(*value) : std::string_view();
  }
  return frame_of(bytes, header);
}

Error already_encoded(Side side, const SchemaId& id) {
  return {Errc::invalid_argument,
          "the " + name_of(side) + " is already encoded with schema " + id.to_string() +
              "; to change its schema, decode it first with 'records consume -o json' and its own registry"};
}

std::string Encoder::decoded(const Framed& stored, Side side) {
  const auto schema = registry_.find(stored.id, subject_of(topic_, side));
  std::string json;
  JsonWriter out(json, kWholeBytesMax);
  if (!schema || !(*schema)->write(stored.payload, out) || out.is_cut()) return {};
  return json;
}

Result<Encoder::Choice> Encoder::latest_of(const std::string& subject, bool is_named) {
  TRY_ASSIGN(const std::string located, is_named ? Result<std::string>(subject) : registry_.locate(subject));
  TRY_ASSIGN(const Registry::Version latest, registry_.version_of(located, Registry::kLatest));
  return Choice{{latest.id}, located};
}

Result<std::optional<Encoder::Choice>> Encoder::choose(Side side, const Encoding& how,
                                                       const std::optional<Framed>& frame) {
  const bool is_named = !how.subject.empty();
  const std::string subject = is_named ? how.subject : subject_of(topic_, side);
  const bool is_required = how.format == Format::schema || is_named || how.id || !how.type.empty();
  if (frame && !how.is_json && (!frame->payload.in_header || how.is_copy || !is_required)) {
    if (is_named || (how.id && how.id != frame->id)) return already_encoded(side, frame->id);
    return std::optional<Choice>();
  }
  if (!is_named && (how.id || frame)) return std::optional(Choice{how.id ? *how.id : frame->id, subject});
  auto found = latest_.find(subject);
  if (found == latest_.end()) found = latest_.emplace(subject, latest_of(subject, is_named)).first;
  const Result<Choice>& latest = found->second;
  if (how.is_copy && !is_required) {
    if (latest) bypassed_ = printable(latest->subject);
    return std::optional<Choice>();
  }
  if (latest) return std::optional(*latest);
  if (is_required) return latest.error();
  if (is_absence(latest.error())) return std::optional<Choice>();
  if (latest.error().code == Errc::conflict)
    return Error{Errc::conflict, latest.error().context + " Choose a schema with --" + name_of(side) +
                                     "-subject, or the format text to use none."};
  return Error{latest.error().code,
               latest.error().context + " The topic may have a schema, so the record was not written."};
}

Status Encoder::encode(std::string_view text, Side side, const Encoding& how, kafka_client::NewRecord& record) {
  std::optional<std::string>& part = side == Side::key ? record.key : record.value;
  const auto misfit = [side](const std::string& what, const Error& why) {
    return Error{Errc::invalid_argument, "the " + name_of(side) + " does not fit " + what + ": " + why.context};
  };
  if (number_size(how.format) > 0) {
    const Result<std::string> bytes = number_bytes(text, how.format);
    if (!bytes) return misfit("the format " + std::string(name_of(how.format)), bytes.error());
    part = *bytes;
  }
  if (how.format != Format::automatic && how.format != Format::schema) return ok();
  std::optional<std::string>* header = nullptr;
  for (auto& [name, value] : record.headers) {
    if (name == id_header(side)) header = &value;
  }
  TRY_ASSIGN(const std::optional<Choice> choice, choose(side, how, frame_in(record, side, text)));
  if (!choice) return ok();
  const auto& [id, subject] = *choice;
  TRY_ASSIGN(const std::shared_ptr<const Schema> schema, registry_.find(id, subject));
  Result<Encoded> encoded = encode_text(*schema, text, how.type, how.is_json);
  if (!encoded)
    return misfit("schema " + id.to_string() + (id == how.id ? "" : " of " + printable(subject)), encoded.error());
  if (header == nullptr && !id.guid.empty()) header = &record.headers.emplace_back(id_header(side), "").second;
  const std::string tag = id_bytes(id) + encoded->indexes;
  if (header != nullptr) *header = tag;
  part = header != nullptr ? std::move(encoded->bytes) : tag + encoded->bytes;
  return ok();
}

}  // namespace millrace::browse
