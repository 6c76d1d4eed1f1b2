#include "cli/browse/decoder.h"

#include "cli/browse/json_text.h"

namespace millrace::browse {
namespace {

// Bytes that look like a higher ID, which no registry knows, are more likely a long such as a time in milliseconds.
constexpr int32_t kLikelyIdMax = 1 << 24;

bool is_json_document(std::string_view bytes) {
  const std::string_view text = trim_start(bytes);
  return (text.starts_with('{') || text.starts_with('[')) && is_json(text);
}

// Binary numbers are often valid UTF-8, but have control characters that text does not have.
bool looks_like_text(std::string_view bytes) {
  for (size_t at = 0, size = 0; at < bytes.size(); at += size) {
    const auto byte = static_cast<uint8_t>(bytes[at]);
    size = byte < 0x80 ? 1 : character_bytes(bytes.substr(at));
    if (size == 0 || (byte < 0x20 && (byte < '\a' || byte > '\r') && byte != '\x1b')) return false;
  }
  return true;
}

std::optional<Format> guess_integer(std::string_view bytes) {
  if (!bytes.starts_with('\0') && !bytes.starts_with("\xff\xff")) return std::nullopt;
  if (bytes.size() == sizeof(int64_t)) return Format::int64;
  return bytes.size() == sizeof(int32_t) ? std::optional(Format::int32) : std::nullopt;
}

}  // namespace

Part plain_part(std::string_view bytes, Format format, size_t bytes_max) {
  Part part{.format = "text", .bytes = bytes.size()};
  const bool guesses = format != Format::text && format != Format::hex;
  if (guesses && (format == Format::json ? is_json(bytes) : is_json_document(bytes))) {
    part.format = "json";
  } else if (format == Format::hex || (guesses && !looks_like_text(bytes))) {
    part.format = "hex";
  }
  if (format == Format::json && part.format != "json") part.problem = "The data is not valid JSON.";
  if (part.format == "hex") {
    part.text = to_hex(bytes.substr(0, bytes_max / 2));
    part.is_truncated = bytes.size() > bytes_max / 2;
    return part;
  }
  while (!bytes.empty()) {
    const size_t size = character_bytes(bytes);
    const std::string_view character = size == 0 ? kReplacementCharacter : bytes.substr(0, size);
    if (part.text.size() + character.size() > bytes_max) break;
    if (size == 0) part.problem = "Bytes that are not valid UTF-8 were replaced.";
    part.text += character;
    bytes.remove_prefix(std::max<size_t>(size, 1));
  }
  part.is_truncated = !bytes.empty();
  return part;
}

std::string plain_key(const std::string& text, Format format) {
  if (format != Format::hex) return text;
  std::string digits = text;
  std::erase(digits, ' ');
  return from_hex(digits).value_or(text);
}

std::optional<Framed> Decoder::find_frame(const protocol::RecordView& record, Side side) const {
  if (format_of(side) != Format::automatic && format_of(side) != Format::schema) return std::nullopt;
  std::string_view header;
  any_header(record, [&](std::string_view name, std::optional<std::string_view> value) {
    if (name == id_header(side)) header = value.value_or("");
    return false;  // the last one counts
  });
  return frame_of(as_text(*bytes_of(record, side)), header);
}

Result<std::optional<Decoded>> Decoder::as_number(std::string_view bytes, Format format) {
  if (bytes.size() != number_size(format)) {
    return Error{Errc::malformed, "The data has " + std::to_string(bytes.size()) + " bytes, but the format " +
                                      std::string(name_of(format)) + " has " + std::to_string(number_size(format)) +
                                      "."};
  }
  JsonWriter out(json_);
  write_number(bytes, format, out);
  return std::optional(Decoded{name_of(format), json_});
}

Result<std::optional<Decoded>> Decoder::with_schema(std::shared_ptr<const Schema> schema, const Framed& framed,
                                                    size_t bytes_max) {
  json_.reserve(std::min(bytes_max, kSearchedBytesMax));
  JsonWriter out(json_, bytes_max);
  if (const Status written = schema->write(framed.payload, out); !written) {
    return Error{Errc::malformed,
                 sentence("The data cannot be decoded with schema " + framed.id.to_string(), written.error().context)};
  }
  const std::string_view format = schema->format();
  return std::optional(Decoded{format, json_, out.is_cut(), framed, std::move(schema)});
}

Result<std::optional<Decoded>> Decoder::decode(const protocol::RecordView& record, Side side, size_t bytes_max) {
  State& state = state_of(side);
  if (!bytes_of(record, side)) return std::optional<Decoded>();
  if (number_size(state.format) > 0) return as_number(as_text(*bytes_of(record, side)), state.format);
  const std::optional<Framed> framed = find_frame(record, side);
  if (!framed && state.format == Format::schema) return Error{Errc::malformed, "The data has no schema ID."};
  if (!framed) return std::optional<Decoded>();
  if (registry_ == nullptr) return no_registry();
  if (framed->id != state.last_id) {
    has_met_schema_ = true;
    TRY_ASSIGN(state.last_schema, registry_->find(framed->id, state.subject));
    state.last_id = framed->id;
  }
  return with_schema(state.last_schema, *framed, bytes_max);
}

std::optional<Decoded> Decoder::whole(const protocol::RecordView& record, Side side) {
  Result<std::optional<Decoded>> decoded = decode(record, side, kWholeBytesMax);
  if (!decoded || (*decoded && (*decoded)->is_cut)) {
    state_of(side).failure =
        decoded ? Error{Errc::malformed, "The decoded data is larger than 16 MiB."} : decoded.error();
    return std::nullopt;
  }
  if (*decoded && (*decoded)->format == "json-schema") (*decoded)->json = json_ = compact_json(json_);
  return *std::move(decoded);
}

Result<std::optional<Decoded>> Decoder::interpret(const protocol::RecordView& record, Side side, size_t bytes_max) {
  Result<std::optional<Decoded>> decoded = decode(record, side, bytes_max);
  if (!bytes_of(record, side) || (decoded && *decoded)) return decoded;
  const std::optional<Framed> framed = decoded ? std::nullopt : find_frame(record, side);
  if (framed && is_json_document(framed->payload.bytes) && framed->id != state_of(side).last_id)
    return with_schema(json_schema(decoded.error()), *framed, bytes_max);
  if (format_of(side) != Format::automatic || (framed && framed->id.number <= kLikelyIdMax)) return decoded;
  const std::string_view bytes = as_text(*bytes_of(record, side));
  if (const std::optional<Format> format = guess_integer(bytes)) return as_number(bytes, *format);
  return decoded;
}

std::optional<Part> Decoder::show(const protocol::RecordView& record, Side side, size_t bytes_max) {
  if (!bytes_of(record, side)) return std::nullopt;
  const std::string_view bytes = as_text(*bytes_of(record, side));
  // With room for one more character, it is plain_part() that cuts, and it splits none.
  const Result<std::optional<Decoded>> decoded = interpret(record, side, bytes_max + sizeof(char32_t));
  if (decoded && !*decoded) return plain_part(bytes, format_of(side), bytes_max);
  const std::optional<Framed> framed = decoded ? (*decoded)->frame : find_frame(record, side);
  Part part = decoded ? plain_part(json_, Format::text, bytes_max)
                      : plain_part(bytes, framed ? Format::hex : Format::automatic, bytes_max);
  if (decoded) {
    part.format = (*decoded)->format;
    part.type = (*decoded)->type().substr(0, bytes_max);
  } else {
    part.problem = decoded.error().context;
  }
  part.bytes = bytes.size();
  if (framed) part.schema = framed->id;
  return part;
}

std::optional<Decoded> Decoder::examine(const protocol::RecordView& record, Side side, Notes& notes) {
  if (!bytes_of(record, side)) return std::nullopt;
  const std::string_view bytes = as_text(*bytes_of(record, side));
  const bool is_plain = record.header_count == 0 && !bytes.starts_with('\0') && !bytes.starts_with('\xff');
  if (is_plain && format_of(side) == Format::automatic) return Decoded{"", bytes};
  Result<std::optional<Decoded>> decoded = interpret(record, side, kSearchedBytesMax);
  if (!decoded) {
    notes.add("Some records could not be decoded, so the filter saw only their bytes.");
    if (decoded.error().code == Errc::io) notes.add(decoded.error().context);
    state_of(side).failure = decoded.error();
  }
  if (!decoded || !*decoded) return Decoded{"", bytes};
  if ((*decoded)->is_cut) notes.add("The filter saw only the first 4 MiB of some decoded records.");
  return *std::move(decoded);
}

}  // namespace millrace::browse
