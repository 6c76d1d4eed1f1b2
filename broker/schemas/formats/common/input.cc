#include "broker/schemas/formats/common/input.h"

#include <utility>

#include "broker/base/printable.h"
#include "broker/base/strings.h"

namespace millrace::schemas {

std::string_view without_byte_order_mark(std::string_view text) {
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  return text.starts_with(kMark) ? text.substr(kMark.size()) : text;
}

Status check_schema_text(std::string_view text) {
  if (text.size() > kTextBytesMax) {
    return Error{Errc::message_too_large, "the text has " + std::to_string(text.size()) + " bytes, and the limit is " +
                                              std::to_string(kTextBytesMax)};
  }
  if (text.find('\0') != std::string_view::npos)
    return invalid_schema("the text has zero bytes, as UTF-16 has; save it as UTF-8");
  if (!is_utf8(text)) return invalid_schema("the text has an unknown encoding; save it as UTF-8");
  const std::string_view content = trim(without_byte_order_mark(text));
  if (content.empty()) return invalid_schema("the text is empty");
  if (content.starts_with("```")) return invalid_schema("the text begins with a Markdown fence; remove it");
  return ok();
}

Status NameBudget::spend(size_t bytes) {
  if (bytes > left_)
    return Error{Errc::message_too_large, "the full names are more than " + std::to_string(kFactor) +
                                              " times as long as the text; shorten the namespace or package"};
  left_ -= bytes;
  spent_ += bytes;
  return ok();
}

size_t bytes_of(const std::vector<std::string>& texts) {
  size_t sum = sizeof(std::string) * texts.capacity();
  for (const std::string& text : texts) sum += text.size();
  return sum;
}

std::string excerpt(std::string_view text, size_t bytes_max) {
  return printable(text.substr(0, bytes_max)) + (text.size() > bytes_max ? "..." : "");
}

std::string in_quotes(std::string_view text) { return "'" + excerpt(text) + "'"; }

Error invalid_schema(std::string why) { return {Errc::malformed, std::move(why)}; }

Status within_reference(const Source& source, Status status) {
  if (!status) status.error().context.insert(0, "in the reference " + in_quotes(source.name) + ", ");
  return status;
}

}  // namespace millrace::schemas
