#include "cli/browse/encoder.h"

#include "broker/base/printable.h"
#include "broker/base/strings.h"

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
    if (example != "\"") return encoded;
  }
  Result<Encoded> as_string = schema.encode({.text = quote_json(text)}, type);
  return as_string || !value ? std::move(as_string) : std::move(encoded);
}

Result<std::optional<SchemaId>> Encoder::choose(const std::string& subject, const Encoding& how, bool has_id) {
  if (how.id && how.subject.empty()) return how.id;
  const bool is_required = how.format == Format::schema || !how.subject.empty() || !how.type.empty();
  if (has_id && !is_required) return std::optional<SchemaId>();
  auto found = latest_.find(subject);
  if (found == latest_.end()) found = latest_.emplace(subject, registry_.version_of(subject, Registry::kLatest)).first;
  const Result<Registry::Version>& latest = found->second;
  if (how.is_copy && !is_required) {
    if (latest) bypassed_ = subject;
    return std::optional<SchemaId>();
  }
  if (latest) return std::optional(SchemaId{latest->id});
  if (is_required) return latest.error();
  if (is_absence(latest.error())) return std::optional<SchemaId>();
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
  const std::string subject = how.subject.empty() ? subject_of(topic_, side) : how.subject;
  TRY_ASSIGN(const std::optional<SchemaId> id,
             choose(subject, how, frame_of(text, header != nullptr ? header->value_or("") : "").has_value()));
  if (!id) return ok();
  TRY_ASSIGN(const std::shared_ptr<const Schema> schema, registry_.find(*id, subject));
  Result<Encoded> encoded = encode_text(*schema, text, how.type, how.is_json);
  if (!encoded)
    return misfit("schema " + id->to_string() + (id == how.id ? "" : " of " + printable(subject)), encoded.error());
  if (header == nullptr && !id->guid.empty()) header = &record.headers.emplace_back(id_header(side), "").second;
  const std::string tag = id_bytes(*id) + encoded->indexes;
  if (header != nullptr) *header = tag;
  part = header != nullptr ? std::move(encoded->bytes) : tag + encoded->bytes;
  return ok();
}

}  // namespace millrace::browse
