#include "broker/security/letter_case.h"

#include <algorithm>
#include <array>
#include <clocale>
#include <cwctype>
#include <utility>

#include "broker/base/printable.h"

namespace millrace::security {
namespace {

constexpr char32_t kDottedI = 0x130, kSigma = 0x3a3, kFinalSigma = 0x3c2;

// From Unicode's SpecialCasing.txt: letters whose capitals are several characters.
constexpr auto kLongCapitals = std::to_array<std::pair<char32_t, std::u32string_view>>({
    {0xdf, U"SS"},
    {0x149, U"\u02bcN"},
    {0x1f0, U"J\u030c"},
    {0x390, U"\u0399\u0308\u0301"},
    {0x3b0, U"\u03a5\u0308\u0301"},
    {0xfb00, U"FF"},
    {0xfb01, U"FI"},
    {0xfb02, U"FL"},
    {0xfb03, U"FFI"},
    {0xfb04, U"FFL"},
    {0xfb05, U"ST"},
    {0xfb06, U"ST"},
});

std::u32string characters_of(std::string_view text) {
  std::u32string characters;
  for (size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    size = character_bytes(text);
    char32_t character = static_cast<unsigned char>(text[0]) & (size == 1 ? 0x7fU : 0xffU >> (size + 1));
    for (size_t i = 1; i < size; ++i) character = character << 6 | (static_cast<unsigned char>(text[i]) & 0x3fU);
    characters += character;
  }
  return characters;
}

std::u32string changed(const std::u32string& text, size_t at, Case wanted, locale_t locale) {
  const char32_t character = text[at];
  if (wanted == Case::upper) {
    const auto* const special = std::find_if(kLongCapitals.begin(), kLongCapitals.end(),
                                             [&](const auto& one) { return one.first == character; });
    if (special != kLongCapitals.end()) return std::u32string(special->second);
    return {static_cast<char32_t>(towupper_l(character, locale))};
  }
  if (character == kDottedI) return U"i\u0307";
  const auto is_letter = [&](size_t index) { return index < text.size() && iswalpha_l(text[index], locale) != 0; };
  if (character == kSigma && at > 0 && is_letter(at - 1) && !is_letter(at + 1)) return {kFinalSigma};
  return {static_cast<char32_t>(towlower_l(character, locale))};
}

}  // namespace

std::optional<std::string> in_case(std::string_view text, Case wanted) {
  static const locale_t kUnicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  static const locale_t kAscii = newlocale(LC_CTYPE_MASK, "C", nullptr);
  if (!is_utf8(text)) return std::nullopt;
  const std::u32string characters = characters_of(text);
  const locale_t locale = characters.size() == text.size() ? kAscii : kUnicode;
  if (locale == nullptr) return std::nullopt;
  std::string result;
  for (size_t at = 0; at < characters.size(); ++at) {
    for (const char32_t character : changed(characters, at, wanted, locale)) append_utf8(character, result);
  }
  return result;
}

}  // namespace millrace::security
