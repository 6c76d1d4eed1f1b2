#include "broker/security/jaas.h"

#include <algorithm>

#include "broker/base/strings.h"

namespace millrace::security {
namespace {

Error bad_jaas(std::string why) { return {Errc::invalid_config, std::move(why)}; }

class JaasReader {
 public:
  explicit JaasReader(std::string_view text) : rest_(text) {}

  bool is_at_end() {
    skip_blanks();
    return rest_.empty();
  }
  bool take(char sign) {
    if (is_at_end() || rest_.front() != sign) return false;
    rest_.remove_prefix(1);
    return true;
  }
  std::string_view rest() const { return rest_; }
  std::string word(std::string_view also_ends = {}) {
    skip_blanks();
    const std::string_view found = rest_.substr(0, rest_.find_first_of(" \t\r\n=;\"'" + std::string(also_ends)));
    rest_.remove_prefix(found.size());
    return std::string(found);
  }
  Result<std::string> value() {
    const char quote = take('"') ? '"' : take('\'') ? '\'' : '\0';
    if (quote == '\0') {
      std::string bare = word();
      if (bare.starts_with("\u201c")) return bad_jaas("a value has typographic quotes: use \"");
      if (bare.empty()) return bad_jaas("an option has no value");
      return bare;
    }
    std::string result;
    for (; !rest_.empty() && rest_.front() != quote; rest_.remove_prefix(1)) {
      const bool is_escaped = rest_.front() == '\\' && rest_.size() > 1;
      if (is_escaped) rest_.remove_prefix(1);
      const size_t control = is_escaped ? std::string_view("abfnrtv").find(rest_.front()) : std::string_view::npos;
      result += control == std::string_view::npos ? rest_.front() : "\a\b\f\n\r\t\v"[control];
    }
    if (rest_.empty()) return bad_jaas("a value lacks its closing quote");
    rest_.remove_prefix(1);
    return result;
  }

 private:
  // A backslash is left over from a continued line of a properties file.
  void skip_blanks() {
    for (;;) {
      rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n\\"), rest_.size()));
      const std::string_view end = rest_.starts_with("//") ? "\n" : rest_.starts_with("/*") ? "*/" : "";
      if (end.empty()) return;
      const size_t at = rest_.find(end, 2);
      rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + end.size());
    }
  }

  std::string_view rest_;
};

Result<JaasEntry> read_entry(JaasReader& reader) {
  const std::string module = reader.word();
  const std::string flag = to_lower(reader.word());
  if (flag.starts_with('{') || module.ends_with('{')) {
    return bad_jaas("this is a section of a JAAS file: keep only the text between its braces");
  }
  if (flag != "required" && flag != "requisite" && flag != "sufficient" && flag != "optional") {
    return bad_jaas("the entry must begin with the class of a login module and the word required");
  }
  JaasEntry entry{.module = module.substr(module.rfind('.') + 1), .options = {}};
  while (!reader.take(';')) {
    if (reader.is_at_end()) return bad_jaas("the entry must end with a semicolon");
    const std::string key = reader.word();
    if (key.empty() || !reader.take('=')) return bad_jaas("each option must have the form KEY=\"VALUE\"");
    TRY_ASSIGN(entry.options[key], reader.value());
  }
  return entry;
}

}  // namespace

Result<JaasEntry> parse_jaas(std::string_view text) {
  JaasReader reader(text);
  TRY_ASSIGN(JaasEntry entry, read_entry(reader));
  if (!reader.is_at_end()) return bad_jaas("text follows the semicolon: there must be exactly one entry");
  return entry;
}

Result<std::vector<JaasFileEntry>> parse_jaas_file(std::string_view text) {
  JaasReader reader(text);
  std::vector<JaasFileEntry> entries;
  while (!reader.is_at_end()) {
    const std::string section = reader.word("{");
    if (section.empty() || !reader.take('{')) return bad_jaas("each section must have the form NAME { ENTRIES };");
    while (!reader.take('}')) {
      const std::string_view begin = reader.rest();
      TRY_ASSIGN(JaasEntry entry, read_entry(reader));
      entries.push_back(
          {section, std::move(entry.module), std::string(begin.substr(0, begin.size() - reader.rest().size()))});
    }
    reader.take(';');
  }
  return entries;
}

}  // namespace millrace::security
