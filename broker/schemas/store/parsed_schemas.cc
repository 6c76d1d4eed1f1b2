#include "broker/schemas/store/parsed_schemas.h"

#include <set>

namespace millrace::schemas {
namespace {

constexpr size_t kBytesOfAStep = 4;
constexpr size_t kParsingOverheadBytes = 1024;
constexpr size_t kProtobufWeight = 4;  // Its descriptors take much more memory than the other formats.

// Lists the sources of a schema, each after those that it uses. The first source with a name counts.
struct SourceList {
  const Store& store;
  std::vector<Source> sources{};
  std::set<std::string_view> names{};
  size_t bytes = 0;

  Status add(const Definition& definition, std::string_view context) {
    bytes += kParsingOverheadBytes + definition.bytes();
    for (const Reference& reference : definition.references) {
      if (!names.insert(reference.name).second) continue;
      if (names.size() > kReferencesMax) {
        return Error{Errc::message_too_large,
                     "it has more than " + std::to_string(kReferencesMax) + " direct and indirect references"};
      }
      const Version* const version = store.find(qualified(context, reference.subject), reference.version);
      if (version == nullptr || version->entry->definition.type != definition.type) {
        return Error{Errc::malformed, "it references version " + std::to_string(reference.version) + " of subject '" +
                                          reference.subject + "', which " +
                                          (version == nullptr ? "does not exist" : "has another schema type")};
      }
      TRY(add(version->entry->definition, version->entry->context));
      sources.push_back({reference.name, version->entry->definition.text});
    }
    return ok();
  }
};

}  // namespace

Result<SchemaPointer> ParsedSchemas::of(const Definition& definition, std::string_view context, Strictness strictness,
                                        int64_t& steps_left) const {
  if (steps_left <= 0) return Error{Errc::message_too_large, "one request cannot parse and compare so many schemas"};
  SourceList list{store_};
  const Status listed = list.add(definition, context);
  steps_left -= static_cast<int64_t>(list.bytes / kBytesOfAStep);
  if (!listed) return listed.error();
  return parse(definition.type, definition.text, list.sources, strictness);
}

Result<SchemaPointer> ParsedSchemas::of(const Entry& entry, int64_t& steps_left) {
  if (const auto found = kept_.find(entry.serial); found != kept_.end()) {
    found->second.was_used = true;
    return found->second.schema;
  }
  const int64_t before = steps_left;
  TRY_ASSIGN(SchemaPointer schema, of(entry.definition, entry.context, Strictness::stored, steps_left));
  // A full cache keeps what it has, because a transitive check would otherwise replace each schema before its next use.
  const size_t bytes = static_cast<size_t>(before - steps_left) * kBytesOfAStep *
                       (entry.definition.type == Type::protobuf ? kProtobufWeight : 1);
  if (kept_bytes_ + bytes <= kKeptBytesMax) {
    kept_[entry.serial] = {schema, bytes};
    kept_bytes_ += bytes;
  }
  return schema;
}

void ParsedSchemas::prepare(const Entry& entry, int64_t& steps_left) {
  if (kept_.contains(entry.serial) || kept_bytes_ < kKeptBytesMax / 4 * 3) static_cast<void>(of(entry, steps_left));
}

void ParsedSchemas::drop_unused() {
  for (auto at = kept_.begin(); at != kept_.end();) {
    const bool stays = std::exchange(at->second.was_used, false);
    if (!stays) kept_bytes_ -= at->second.bytes;
    at = stays ? std::next(at) : kept_.erase(at);
  }
}

}  // namespace millrace::schemas
