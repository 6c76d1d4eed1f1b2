#include "operator/connect/rest/redactor.h"

#include <algorithm>
#include <array>
#include <vector>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/base/url.h"
#include "broker/http/server/message.h"

namespace millrace::kafka_connect {
namespace {

constexpr std::string_view kHidden = "[hidden]";
constexpr std::string_view kWithheld = "[withheld, because it may contain a secret that the operator does not know]";
constexpr size_t kNowhere = std::string_view::npos;
// Matching the parts of a long line bounds the time of a search, and finds it even if the worker has cut it.
constexpr size_t kPartBytes = 128;
constexpr size_t kShortBytesMax = 3;  // Such values are hidden only as whole words.
constexpr std::array<std::string_view, 10> kSensitiveEndings{
    "password", "passwd", "pwd", "passphrase", "secret", "token", "credential", "credentials", "key", "user.info"};

// `name` is in lower case. Most keys are those of records.
bool is_sensitive(std::string_view name) {
  const auto is_ending = [&](std::string_view ending) { return name.ends_with(ending); };
  if (!name.ends_with("key")) return std::ranges::any_of(kSensitiveEndings, is_ending);
  name = trim_end(name.substr(0, name.size() - 3), "._-");
  return std::ranges::any_of(std::array{"access", "account", "api", "auth", "client", "encryption", "keystore",
                                        "license", "master", "private", "secret", "shared"},
                             is_ending);
}

// Both are in lower case.
bool is_secret(std::string_view name, std::string_view value) {
  return !trim(value).empty() && value != "true" && value != "false" && is_sensitive(name);
}

// As Java's URLEncoder does.
std::string form_encoded(std::string_view text) {
  std::string result;
  for (const char c : percent_encoded(text, " *")) result += c == '~' ? "%7E" : std::string(1, c == ' ' ? '+' : c);
  return result;
}

// The text up to the first `end` that no backslash escapes, without the escapes.
std::string unescaped_until(std::string_view text, char end) {
  std::string result;
  for (size_t at = 0; at < text.size() && text[at] != end; ++at) {
    if (text[at] == '\\' && at + 1 < text.size()) ++at;
    result += text[at];
  }
  return result;
}

std::string backslashed(std::string_view text) {
  std::string result;
  for (const char c : text) result.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  return result;
}

// The passwords in URLs, and the values of sensitive names in properties, JSON, JAAS and connection strings.
std::vector<std::string> passwords_in(std::string_view text) {
  constexpr size_t kPasswordBytesMax = 4096;
  std::vector<std::string> found;
  for (size_t at = text.find("://"); at != kNowhere; at = text.find("://", at + 1)) {
    std::string_view rest = text.substr(at + 3, kPasswordBytesMax);
    rest = rest.substr(0, std::min(rest.find('\n'), rest.find("://")));
    const size_t colon = rest.find(':');
    // The password may have an @ that its author forgot to escape.
    for (const size_t end : {rest.find('@'), rest.rfind('@')}) {
      if (end != kNowhere && colon < end) found.emplace_back(rest.substr(colon + 1, end - colon - 1));
    }
  }
  for (const std::string_view name : kSensitiveEndings) {
    for (size_t at = text.find(name); at != kNowhere; at = text.find(name, at + 1)) {
      std::string_view rest = trim_start(text.substr(at + name.size(), kPasswordBytesMax), "\"' ");
      if (!rest.starts_with('=') && !rest.starts_with(':')) continue;
      if (!is_sensitive(text.substr(0, at + name.size()))) continue;
      rest = trim_start(rest.substr(1), " ");
      const bool is_quoted = rest.starts_with('"') || rest.starts_with('\'');
      // In a file of properties, the value ends only with its line.
      const size_t before = text.find_last_of("\n;&?=:", at);
      if (!is_quoted && (before == kNowhere || text[before] == '\n')) found.push_back(unescaped_until(rest, '\n'));
      found.push_back(is_quoted ? unescaped_until(rest.substr(1), rest.front())
                                : std::string(rest.substr(0, rest.find_first_of("&;\r\n"))));
      at += found.back().size();
    }
  }
  return found;
}

std::string without_placeholders(std::string_view text) {
  std::string result;
  for (size_t at = text.find("${dir:"); at != kNowhere && text.find('}', at) != kNowhere; at = text.find("${dir:")) {
    result += text.substr(0, at);
    text.remove_prefix(text.find('}', at) + 1);
  }
  return result.append(text);
}

bool is_whole_word(std::string_view text, size_t at, size_t bytes) {
  const auto is_letter = [&](size_t i) { return i < text.size() && is_alphanumeric(text.substr(i, 1), ""); };
  return !(at > 0 && is_letter(at - 1)) && !is_letter(at + bytes);
}

}  // namespace

std::string without_passwords(const std::string& name, const std::string& value) {
  if (is_secret(to_lower(name), to_lower(without_placeholders(value)))) return std::string(kHidden);
  Redactor redactor;
  redactor.add_config({{name, value}});
  return redactor.redacted(value);
}

void Redactor::keep(std::string_view value) {
  value = trim(value);
  if (!value.empty() && !is_full()) values_.insert(to_lower(value));
}

void Redactor::add_forms(std::string_view value) {
  for (std::string_view row : split(value, '\n')) {
    row = trim(row);
    const bool is_text = is_utf8(row);
    for (size_t at = 0; at < row.size(); at += kPartBytes) {
      const std::string_view part = row.substr(std::min(at, row.size() - std::min(row.size(), kPartBytes)), kPartBytes);
      keep(part);
      if (!is_text) continue;  // of a keystore, for example
      keep(percent_encoded(part));
      keep(form_encoded(part));
      keep(http::decoded_segment(part));
      keep(backslashed(part));
    }
  }
}

void Redactor::add_secret(std::string_view value) {
  add_forms(value);
  const std::string lower = to_lower(value);
  for (const std::string& password : passwords_in(lower)) add_forms(password);
  // Workers split a value at its commas if the property is a list.
  for (const std::string_view row : split(value, '\n')) {
    for (const std::string_view item : split(row, ',')) {
      if (item.size() > kShortBytesMax) add_forms(item);
    }
  }
}

void Redactor::add_config(const api::Config& config) {
  for (const auto& [given_name, given_value] : config) {
    const std::string name = to_lower(given_name);
    const std::string value = to_lower(without_placeholders(given_value));
    if (is_secret(name, value)) add_forms(value);
    for (const std::string& password : passwords_in(value)) add_forms(password);
  }
}

std::string Redactor::redacted_part(std::string_view text, size_t begin, size_t bytes) const {
  if (withholds_ || is_full()) return std::string(kWithheld);
  constexpr size_t kValueBytesMax = 3 * kPartBytes;  // with escapes
  const std::string lower = to_lower(text.substr(0, begin + bytes + kValueBytesMax));
  std::string marks(lower.size(), 0);  // Values can overlap.
  for (const std::string& value : values_) {
    for (size_t at = lower.find(value); at != kNowhere; at = lower.find(value, at + 1)) {
      if (value.size() > kShortBytesMax || is_whole_word(lower, at, value.size())) {
        marks.replace(at, value.size(), value.size(), 1);
      }
    }
  }
  std::string result;
  for (size_t at = begin; at < std::min(text.size(), begin + bytes); ++at) {
    if (marks[at] == 0) result += text[at];
    if (marks[at] != 0 && (at == begin || marks[at - 1] == 0)) result += kHidden;
  }
  return result;
}

std::string Redactor::line_from(std::string_view text, size_t begin) const {
  std::string part = redacted_part(text, begin, kLineBytesMax);
  std::replace_if(
      part.begin(), part.end(), [](char c) { return kWhitespace.find(c) != kNowhere; }, ' ');
  return printable(trim(part)) + (text.size() > begin + kLineBytesMax && part != kWithheld ? " ..." : "");
}

std::string Redactor::cause(std::string_view trace) const {
  constexpr std::string_view kCausedBy = "\nCaused by: ";
  constexpr size_t kClassBytesMax = 300;
  size_t begin = 0;
  // A cause without a message says less than its wrapper, and so does "Connection refused", which names no address.
  for (size_t at = trace.find(kCausedBy); at != kNowhere; at = trace.find(kCausedBy, at + 1)) {
    const std::string_view head = trace.substr(at + kCausedBy.size(), kClassBytesMax);
    if (head.find(": ") < head.find('\n') && !head.starts_with("java.net.ConnectException")) begin = at + 1;
  }
  std::string_view text = trace.substr(begin);
  text = text.substr(0, std::min({text.find("\n\tat "), text.find("\n\t... "), text.find(kCausedBy)}));
  const size_t label = begin == 0 ? 0 : kCausedBy.size() - 1;
  std::string_view name = text.substr(label, kClassBytesMax);
  name = name.substr(0, name.find(':'));
  if (!is_alphanumeric(name, "._$") || (!name.ends_with("Exception") && !name.ends_with("Error"))) {
    return line_from(text, label);
  }
  const size_t package = name.rfind('.') + 1;
  if (withholds_ || is_full()) return std::string(name.substr(package)).append(" ").append(kWithheld);
  return line_from(text, label + package);
}

}  // namespace millrace::kafka_connect
