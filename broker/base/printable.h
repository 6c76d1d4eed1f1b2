#pragma once

#include <cstddef>
#include <string>
#include <string_view>

// Users choose names and values. These functions keep such text from acting on a terminal or breaking a page.
namespace millrace {

// The bytes of the UTF-8 character at the front of `text`, which is not empty; 0 if there is no valid one.
size_t character_bytes(std::string_view text);
// C0 and C1 controls and DEL, which change the state of a terminal.
bool is_control(std::string_view character);
bool is_utf8(std::string_view text);
void append_utf8(char32_t character, std::string& into);

// Text for people, on one line: control characters and bytes that are not UTF-8 become escapes such as \n and \x1b.
std::string printable(std::string_view text);
std::string printable_lines(std::string_view text);  // the same, but line feeds stay

}  // namespace millrace
