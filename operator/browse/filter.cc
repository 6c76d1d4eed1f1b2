#include "operator/browse/filter.h"

#include <charconv>
#include <cstring>

#include <re2/re2.h>

#include "operator/browse/json_text.h"

namespace millrace::browse {
namespace {

using OptionalText = std::optional<std::string_view>;

constexpr size_t kMatchBytesMax = 4096;
constexpr int kRegexStepsMax = 5000;  // in the worst case, each byte takes all steps of the program

bool has_substring(OptionalText text, std::string_view wanted) {
  return text && text->size() >= wanted.size() &&
         memmem(text->data(), text->size(), wanted.data(), wanted.size()) != nullptr;
}

Filter substring_filter(const std::string& match, bool only_key) {
  return [match, only_key](const protocol::RecordView& record, Decoder& decoder, Notes& notes) {
    if (has_substring(decoder.searchable(record, Side::key, notes), match)) return true;
    if (only_key) return false;
    return has_substring(decoder.searchable(record, Side::value, notes), match) ||
           any_header(record, [&](std::string_view name, OptionalText value) {
             return has_substring(name, match) || has_substring(value, match);
           });
  };
}

Filter header_filter(const std::string& match) {
  return [match, equals = match.find('=')](const protocol::RecordView& record, Decoder&, Notes&) {
    const std::string_view wanted = match;
    return any_header(record, [&](std::string_view name, OptionalText value) {
      return name == wanted.substr(0, equals) && (equals == std::string::npos || value == wanted.substr(equals + 1));
    });
  };
}

Result<Filter> regex_filter(const std::string& match) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(int64_t{2} << 20);
  const auto regex = std::make_shared<const RE2>(match, options);
  if (!regex->ok()) return Error{Errc::invalid_argument, sentence("The regular expression is invalid", regex->error())};
  if (regex->ProgramSize() > kRegexStepsMax)
    return Error{Errc::invalid_argument, "The regular expression is too complex."};
  return Filter([regex](const protocol::RecordView& record, Decoder& decoder, Notes& notes) {
    const auto occurs_in = [&](Side side) {
      const OptionalText text = decoder.searchable(record, side, notes);
      return text && RE2::PartialMatch(re2::StringPiece(text->data(), text->size()), *regex);
    };
    return occurs_in(Side::key) || occurs_in(Side::value);
  });
}

// Consumes a path. Returns nothing if it is invalid.
std::optional<JsonPath> take_path(std::string_view& rest) {
  JsonPath path;
  if (rest.starts_with("$.") || rest.starts_with("$[")) rest.remove_prefix(1);
  do {
    if (!rest.starts_with('[')) {
      if (rest.starts_with('.')) rest.remove_prefix(1);
      const std::string_view name = rest.substr(0, rest.find_first_of(".[=!<>"));
      if (trim(name).empty()) return std::nullopt;
      path.emplace_back(std::string(trim(name)));
      rest.remove_prefix(name.size());
      continue;
    }
    rest = trim_start(rest.substr(1));
    const OptionalText inner = find_json(rest, {});
    if (!inner || !rest.substr(inner->size()).starts_with(']')) return std::nullopt;
    rest.remove_prefix(inner->size() + 1);
    if (inner->starts_with('"')) {
      path.emplace_back(unquote_json(*inner));
      continue;
    }
    size_t index = 0;
    const auto [end, error] = std::from_chars(inner->data(), inner->data() + inner->size(), index);
    if (error != std::errc() || end != inner->data() + inner->size()) return std::nullopt;
    path.emplace_back(index);
  } while (rest.starts_with('.') || rest.starts_with('['));
  return path;
}

// The right side of a comparison. Without quotes it also equals a string, because large numbers often travel as such.
struct Operand {
  std::string text;
  bool is_quoted = false;
  bool is_number = false;

  std::partial_ordering order_of(std::string_view field) const {
    if (field.starts_with('"')) {
      const std::string content = unquote_json(field);
      if (!is_number) return content <=> text;
      if (is_json_number(content)) return compare_json_numbers(content, text);
    } else if (is_number && is_json_number(field)) {
      return compare_json_numbers(field, text);
    }
    return !is_quoted && field == text ? std::partial_ordering::equivalent : std::partial_ordering::unordered;
  }
};

Result<Filter> field_filter(const std::string& match) {
  std::string_view rest = trim(match);
  const std::optional<JsonPath> path = take_path(rest);
  rest = trim_start(rest);
  const std::string sign(rest.substr(0, rest.find_first_not_of("=!<>")));
  rest = trim_start(rest.substr(sign.size()));
  const bool is_sign =
      sign == "=" || sign == "==" || sign == "!=" || sign == "<" || sign == "<=" || sign == ">" || sign == ">=";
  const bool is_quoted = rest.starts_with('"');
  if (!path || !is_sign || rest.empty() || (is_quoted && !is_json(rest))) {
    return Error{Errc::invalid_argument,
                 "Write a field, one of = != < <= > >=, and a value, such as items[0].price >= 10."};
  }
  const Operand operand{is_quoted ? unquote_json(rest) : std::string(rest), is_quoted, is_json_number(rest)};
  return Filter([steps = *path, sign, operand](const protocol::RecordView& record, Decoder& decoder, Notes& notes) {
    const OptionalText field = find_json(decoder.searchable(record, Side::value, notes).value_or(""), steps);
    if (!field) return false;
    const std::partial_ordering order = operand.order_of(*field);
    if (sign.front() == '!') return order != 0;
    return (order < 0 && sign.front() == '<') || (order > 0 && sign.front() == '>') ||
           (order == 0 && sign.back() == '=');
  });
}

}  // namespace

Result<Filter> make_filter(const std::string& kind, const std::string& match) {
  const bool is_substring = kind.empty() || kind == "text" || kind == "key";
  if (!is_substring && kind != "header" && kind != "regex" && kind != "field") {
    return Error{Errc::invalid_argument, "The filter must be text, key, header, regex or field."};
  }
  if (match.size() > kMatchBytesMax) return Error{Errc::invalid_argument, "The filter is longer than 4 KiB."};
  if (match.empty()) return Filter();
  if (is_substring) return substring_filter(match, kind == "key");
  if (kind == "header") return header_filter(match);
  return kind == "regex" ? regex_filter(match) : field_filter(match);
}

}  // namespace millrace::browse
