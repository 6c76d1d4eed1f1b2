// Parses and compares schemas, and checks the promises of schema.h. An input is one text, or two with a line "%%"
// between them. The first one is also the reference "ref" of the second. All three formats get each input, and one that
// begins like a binary descriptor is also tried in base64.
#include <cstddef>
#include <cstdint>

#include "broker/base/printable.h"
#include "broker/schemas/formats/schema.h"
#include "broker/tls/base64.h"

namespace millrace::schemas {
namespace {

constexpr int64_t kFuzzSteps = 100'000;

void check_same(const Schema& schema, std::string_view text, const std::string& printed,
                const std::vector<Source>& references, bool normalizes) {
  const SchemaPointer again = parse(schema.type(), printed, references, Strictness::stored).value();
  ENSURE(again->identity(normalizes) == schema.identity(normalizes));
  ENSURE(again->identity(true) == schema.identity(true));
  ENSURE(sketch(schema.type(), printed) == sketch(schema.type(), text));
}

SchemaPointer checked(Type type, std::string_view text, const std::vector<Source>& references) {
  sketch(type, text);
  const auto stored = parse(type, text, references, Strictness::stored),
             fresh = parse(type, text, references, Strictness::fresh);
  if (!fresh) ENSURE(is_utf8(fresh.error().context));
  ENSURE(stored.has_value() || !fresh);
  if (!stored) return nullptr;
  const Schema& schema = **stored;
  schema.expanded_identity(true);
  schema.record_names();
  const std::string identity = schema.identity(false), serialized = schema.serialized();
  for (const bool normalizes : {false, true}) {
    const std::string printed = schema.text(normalizes);
    if (fresh) check_same(schema, text, printed, references, normalizes);
  }
  if (!fresh) return *stored;
  ENSURE((*fresh)->identity(false) == identity);
  if (type == Type::protobuf) check_same(schema, text, serialized, references, false);
  int64_t steps = kFuzzSteps;
  const auto findings = compare(schema, **fresh, {}, steps);
  // In Avro, a field's alias may name another field of the same record.
  ENSURE(!findings || findings->empty() || type == Type::avro);
  return *stored;
}

void fuzz_schemas(Type type, std::string_view input) {
  constexpr std::string_view kSeparator = "\n%%\n";
  const std::string_view text = input.substr(0, input.find(kSeparator));
  const SchemaPointer first = checked(type, text, {});
  if (first == nullptr || text.size() == input.size()) return;
  const std::string_view rest = input.substr(text.size() + kSeparator.size());
  const SchemaPointer second = checked(type, rest, {{"ref", text}});
  if (second == nullptr) return;
  for (const bool flag : {false, true}) {
    int64_t steps = kFuzzSteps;
    for (const Finding& finding :
         compare(flag ? *second : *first, flag ? *first : *second, {flag, flag}, steps).value_or({}))
      ENSURE(is_utf8(finding.path + finding.reason + finding.remedy) && !finding.remedy.empty());
  }
}

}  // namespace
}  // namespace millrace::schemas

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using millrace::schemas::Type;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const Type type : {Type::avro, Type::protobuf, Type::json}) millrace::schemas::fuzz_schemas(type, bytes);
  if (bytes.starts_with('\n')) millrace::schemas::fuzz_schemas(Type::protobuf, millrace::tls::to_base64(bytes));
  return 0;
}
