#include "broker/base/mutex.h"
#include "broker/schemas/formats/json/patterns.h"
#include "cli/browse/schema.h"
#include "cli/browse/serde/json_validator.h"

namespace millrace::browse {
namespace {

class JsonSchema final : public Schema {
 public:
  explicit JsonSchema(Result<schemas::SchemaPointer> parsed) : parsed_(std::move(parsed)) {}

  std::string_view format() const override { return "json-schema"; }

  Status write(const Payload& payload, JsonWriter& out) const override {
    if (!is_json(payload.bytes)) return Error{Errc::malformed, "it is not JSON"};
    out.raw(payload.bytes);
    return ok();
  }

  Result<Encoded> encode(const JsonValue& value, const std::string& /*type*/) const override {
    if (!parsed_) return Error{Errc::invalid_argument, "the schema is not usable: " + parsed_.error().context};
    TRY(validate_json(schemas::json_root(**parsed_), value,
                      [this](const std::string& pattern, const std::string& text) { return search(pattern, text); }));
    return Encoded{.bytes = compact_json(value.text)};
  }

  void write_example(const std::string& /*type*/, JsonWriter& out) const override {
    if (parsed_) example(schemas::json_root(**parsed_), 0, out);
  }

 private:
  using Type = schemas::JsonType;
  using Keyword = schemas::JsonConstraint::Keyword;

  std::optional<bool> search(const std::string& pattern, const std::string& text) const {
    using Match = schemas::PropertyPatterns::Match;
    size_t steps = 0;
    const MutexLock lock(mutex_);
    const Match match = patterns_.match(pattern, text, steps);
    return match == Match::unknown ? std::nullopt : std::optional(match == Match::yes);
  }

  static void example(const Type& type, int depth, JsonWriter& out) {
    if (depth > kExampleDepthMax || out.is_cut() || type.accepts_everything()) return out.raw("null");
    if (!type.children.empty()) return example(*type.children[0], depth + 1, out);
    if (const auto* const values = type.find(Keyword::values); values != nullptr && !values->names.empty())
      return out.raw(values->names[0]);
    if (const auto* const members = type.find(Keyword::properties)) {
      out.raw("{");
      for (size_t i = 0; i < members->names.size(); ++i) {
        out.member(members->names[i]);
        example(*members->schemas[i], depth + 1, out);
      }
      return out.raw("}");
    }
    for (const auto& [kind, text] : {std::pair{Type::kObject, "{}"},
                                     {Type::kArray, "[]"},
                                     {Type::kString, "\"\""},
                                     {Type::kNumber, "0"},
                                     {Type::kBoolean, "false"}}) {
      if ((type.kinds & kind) != 0) return out.raw(text);
    }
    out.raw("null");
  }

  const Result<schemas::SchemaPointer> parsed_;
  mutable Mutex mutex_;
  mutable schemas::PropertyPatterns patterns_ GUARDED_BY(mutex_);
};

}  // namespace

std::shared_ptr<const Schema> json_schema(Result<schemas::SchemaPointer> parsed) {
  return std::make_shared<JsonSchema>(std::move(parsed));
}

}  // namespace millrace::browse
