#include "cli/browse/json_text.h"
#include "cli/browse/schema.h"

namespace millrace::browse {
namespace {

class JsonSchema final : public Schema {
 public:
  std::string_view format() const override { return "json-schema"; }
  Status write(const Payload& payload, JsonWriter& out) const override {
    if (!is_json(payload.bytes)) return Error{Errc::malformed, "it is not JSON"};
    out.raw(payload.bytes);
    return ok();
  }
};

}  // namespace

std::shared_ptr<const Schema> json_schema() { return std::make_shared<JsonSchema>(); }

}  // namespace millrace::browse
