#include "broker/schemas/store/parsed_schemas.h"

#include "broker/base/bytes.h"

namespace millrace::schemas {
namespace {

// The work of parsing, in units that take about as long as the steps of a comparison.
int64_t steps_to_parse(Type type, size_t bytes, size_t elements) {
  constexpr size_t kOverhead = 256, kBytesOfAStep = 8, kStepsOfAValue = 4, kStepsOfAToken = 40;
  return static_cast<int64_t>(kOverhead + bytes / kBytesOfAStep +
                              elements * (type == Type::protobuf ? kStepsOfAToken : kStepsOfAValue));
}

struct StoredTargets {
  using Node = Entry;

  static const std::vector<Reference>& references_of(const Entry& entry) { return entry.definition.references; }
  Result<const Entry*> load(const Entry& referrer, const Reference& reference) const {
    const Version* const version = store.find(qualified(referrer.context, reference.subject), reference.version);
    if (version != nullptr && version->entry->definition.type == referrer.definition.type) return version->entry;
    return Error{Errc::malformed, "it references version " + std::to_string(reference.version) + " of subject '" +
                                      reference.subject + "', which " +
                                      (version == nullptr ? "does not exist" : "has another schema type")};
  }

  const Store& store;
};
using StoredList = ReferenceList<const StoredTargets>;

std::string key_of(const StoredList::Targets& targets) {
  std::string key;
  for (const auto& [name, entry] : targets) {
    key.append(as_text(entry->guid.bytes)).append(std::to_string(entry->serial)).append(" ");
    key.append(std::to_string(name.size())).append(" ").append(name);
  }
  return key;
}

}  // namespace

std::string ParsedSchemas::key_of_references(const Definition& definition, std::string_view context) const {
  const StoredTargets targets{store_};
  const Entry entry{.definition = {.type = definition.type, .references = definition.references}, .context = context};
  return key_of(StoredList::of(targets, entry, Precedence::nearest).value_or({}));
}

Result<ParsedSchemas::Kept> ParsedSchemas::parse_with(const Entry& entry, Precedence precedence, Strictness strictness,
                                                      int64_t& steps_left) {
  if (steps_left <= 0) return Error{Errc::message_too_large, "one request cannot parse and compare so many schemas"};
  const Definition& own = entry.definition;
  steps_left -= steps_to_parse(own.type, own.bytes(),
                               entry.serial == 0 ? std::min(entry.elements(), kElementsMax) : entry.elements());
  const StoredTargets stored{store_};
  TRY_ASSIGN(const StoredList::Targets targets, StoredList::of(stored, entry, precedence));
  std::vector<Source> sources;
  size_t elements = entry.elements(), bytes = own.text.size();
  int64_t steps_of_sources = 0;
  for (const auto& [name, target] : targets) {
    sources.push_back({name, target->definition.text});
    bytes += target->definition.text.size();
    if (bytes > kSourcesBytesMax) break;  // parse() refuses it
    elements += target->elements();
    steps_left -= steps_to_parse(own.type, target->definition.bytes(), 0);
    steps_of_sources += steps_to_parse(own.type, 0, target->elements());
  }
  // An import or an earlier release may have stored a larger one.
  if (elements > kElementsMax && entry.serial == 0) {
    return Error{Errc::message_too_large, "with its references, it has more than " + std::to_string(kElementsMax) +
                                              (own.type == Type::protobuf ? " tokens" : " JSON values")};
  }
  Kept parsed;
  if (own.type != Type::protobuf || sources.empty()) {
    steps_left -= steps_of_sources;
  } else if (std::string key = key_of(targets); siblings_.contains(key)) {
    siblings_.at(key).was_used = true;
    parsed.sibling = siblings_.at(key).schema;
  } else {
    steps_left -= steps_of_sources;
    TRY_ASSIGN(parsed.sibling, parse(own.type, "syntax = \"proto3\";", sources, Strictness::stored));
    const size_t size = parsed.sibling->bytes() + key.size();
    if (kept_bytes_ + size > kKeptBytesMax) {  // Each version of a subject would otherwise parse them again.
      kept_.clear();
      siblings_.clear();
      kept_bytes_ = 0;
    }
    siblings_[std::move(key)] = {.schema = parsed.sibling, .bytes = size};
    kept_bytes_ += size;
  }
  TRY_ASSIGN(parsed.schema, parse(own.type, own.text, sources, strictness, parsed.sibling.get()));
  parsed.bytes = parsed.schema->bytes();
  return parsed;
}

Result<ParsedSchemas::Kept> ParsedSchemas::parse_any(const Entry& entry, Strictness strictness, int64_t& steps_left) {
  Result<Kept> parsed = parse_with(entry, Precedence::nearest, strictness, steps_left);
  if (parsed || entry.definition.references.empty()) return parsed;
  const StoredTargets stored{store_};
  const auto nearest = StoredList::of(stored, entry, Precedence::nearest).value_or({});
  const auto first = StoredList::of(stored, entry, Precedence::first).value_or({});
  if (first.empty() || first == nearest) return parsed;
  if (strictness == Strictness::stored) return parse_with(entry, Precedence::first, strictness, steps_left);
  const auto other = std::mismatch(first.begin(), first.end(), nearest.begin(), nearest.end()).first;
  if (other != first.end())
    parsed.error().context += "; its references lead to several versions of '" + std::string(other->first) + "'";
  return parsed;
}

Result<SchemaPointer> ParsedSchemas::of(const Definition& definition, std::string_view context, Strictness strictness,
                                        int64_t& steps_left) {
  TRY_ASSIGN(Kept parsed, parse_any({.definition = definition, .context = context}, strictness, steps_left));
  return std::move(parsed.schema);
}

Result<SchemaPointer> ParsedSchemas::of(const Entry& entry, int64_t& steps_left) {
  if (const auto found = kept_.find(entry.serial); found != kept_.end()) {
    found->second.was_used = true;
    return found->second.schema;
  }
  TRY_ASSIGN(const Kept parsed, parse_any(entry, Strictness::stored, steps_left));
  // A full cache keeps what it has, because a transitive check would otherwise replace each schema before its next use.
  if (kept_bytes_ + parsed.bytes <= kKeptBytesMax) {
    kept_[entry.serial] = parsed;
    kept_bytes_ += parsed.bytes;
  }
  return parsed.schema;
}

void ParsedSchemas::prepare(const Entry& entry, int64_t& steps_left) {
  if (kept_.contains(entry.serial) || kept_bytes_ < kKeptBytesMax / 4 * 3) static_cast<void>(of(entry, steps_left));
}

void ParsedSchemas::drop_unused() {
  const auto sweep = [this](auto& all) {
    for (auto at = all.begin(); at != all.end();) {
      const bool stays = std::exchange(at->second.was_used, false) || at->second.schema.use_count() > 1;
      if (!stays) kept_bytes_ -= at->second.bytes;
      at = stays ? std::next(at) : all.erase(at);
    }
  };
  sweep(kept_);
  sweep(siblings_);
}

}  // namespace millrace::schemas
