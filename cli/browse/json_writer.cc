#include "cli/browse/json_writer.h"

#include <cstdint>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/tls/base64.h"

namespace millrace::browse {

void JsonWriter::raw(std::string_view text) {
  const size_t room = bytes_max_ - text_.size();
  is_cut_ = is_cut_ || text.size() > room;
  text_ += text.substr(0, room);
}

void JsonWriter::string(std::string_view text) {
  raw("\"");
  text = text.substr(0, bytes_max_ + sizeof(char32_t));
  while (!is_cut_) {
    size_t plain = 0;
    for (size_t size = 1; plain < text.size() && size > 0; plain += size) {
      const auto byte = static_cast<uint8_t>(text[plain]);
      size = byte < 0x20 || byte == '"' || byte == '\\' ? 0 : byte < 0x80 ? 1 : character_bytes(text.substr(plain));
    }
    raw(text.substr(0, plain));
    if (plain == text.size()) break;
    constexpr std::string_view kCharacters = "\"\\\n\r\t\b\f", kEscapes = R"(\"\\\n\r\t\b\f)";
    if (const size_t known = kCharacters.find(text[plain]); known != std::string_view::npos) {
      raw(kEscapes.substr(2 * known, 2));
    } else if (static_cast<uint8_t>(text[plain]) < 0x20) {
      raw("\\u00");
      raw(to_hex(text.substr(plain, 1)));
    } else {
      raw(kReplacementCharacter);
    }
    text.remove_prefix(plain + 1);
  }
  raw("\"");
}

std::string quote_json(std::string_view text) {
  std::string quoted;
  JsonWriter(quoted).string(text);
  return quoted;
}

void JsonWriter::base64(std::string_view bytes) {
  constexpr size_t kPieceBytes = 3000;  // a multiple of 3 needs no padding
  raw("\"");
  for (size_t at = 0; at < bytes.size() && !is_cut_; at += kPieceBytes)
    raw(tls::to_base64(bytes.substr(at, kPieceBytes)));
  raw("\"");
}

void JsonWriter::item() {
  if (!text_.ends_with('[') && !text_.ends_with('{')) raw(",");
}

void JsonWriter::member(std::string_view name) {
  item();
  string(name);
  raw(":");
}

}  // namespace millrace::browse
