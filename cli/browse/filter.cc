#include "cli/browse/filter.h"

#include <cstring>

#include <re2/re2.h>

#include "cli/browse/encoder.h"
#include "cli/browse/field_filter.h"
#include "cli/browse/json_text.h"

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

// Compares a key that has a schema by its meaning, so that neither the layout nor a missing default matters.
class ExactKeyFilter {
 public:
  explicit ExactKeyFilter(const std::string& match) : match_(match), from_hex_(plain_key(match, Format::hex)) {}

  bool operator()(const protocol::RecordView& record, Decoder& decoder, Notes& notes) {
    const std::optional<Decoded> key = decoder.examine(record, Side::key, notes);
    if (!key) return false;
    if (!key->frame) return key->json == (decoder.format_of(Side::key) == Format::hex ? from_hex_ : match_);
    if (const std::string type = key->type(); key->schema != schema_ || type != type_) {
      schema_ = key->schema;
      type_ = type;
      json_ = wanted_json(notes);
      canonical_ = canonical_of(json_);
    }
    // Only the entries of a map can have another order in what the binary decoders write.
    if (key->format != "json-schema" && key->json.size() != json_.size()) return false;
    return key->json == json_ || (!canonical_.empty() && canonical_of(key->json) == canonical_);
  }

 private:
  static std::string canonical_of(std::string_view json) {
    const Result<JsonValue> value = parse_json(json);
    return value ? canonical_json(*value) : "";
  }

  std::string wanted_json(Notes& notes) const {
    const Result<Encoded> encoded = encode_text(*schema_, match_, type_);
    if (!encoded) {
      if (schema_->format() != "json-schema")
        notes.add(sentence("The key does not fit the schema of some records", encoded.error().context));
      return match_;
    }
    std::string json;
    JsonWriter out(json, kSearchedBytesMax);
    const Payload payload{encoded->bytes, encoded->indexes};
    return schema_->type_of(payload) == type_ && schema_->write(payload, out) ? json : "";
  }

  std::string match_, from_hex_;
  // The wanted key in the schema and type of the last record.
  std::shared_ptr<const Schema> schema_;
  std::string type_, json_, canonical_;
};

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

}  // namespace

Result<Filter> make_filter(const std::string& kind, const std::string& match) {
  const bool is_substring = kind.empty() || kind == "text" || kind == "key";
  if (!is_substring && kind != "exact" && kind != "header" && kind != "regex" && kind != "field") {
    return Error{Errc::invalid_argument, "The filter must be text, key, exact, header, regex or field."};
  }
  if (match.size() > kMatchBytesMax) return Error{Errc::invalid_argument, "The filter is longer than 4 KiB."};
  if (match.empty()) return Filter();
  if (is_substring) return substring_filter(match, kind == "key");
  if (kind == "exact") return Filter(ExactKeyFilter(match));
  if (kind == "header") return header_filter(match);
  return kind == "regex" ? regex_filter(match) : field_filter(match);
}

}  // namespace millrace::browse
