#include "broker/schemas/api/candidate.h"

#include <algorithm>
#include <set>

#include "broker/schemas/api/contracts.h"

namespace millrace::schemas {
namespace {

std::vector<Reference> sorted_references(const Definition& definition) {
  const std::set<Reference> sorted(definition.references.begin(), definition.references.end());
  return {sorted.begin(), sorted.end()};
}

size_t identity_hash(const std::string& identity) { return std::hash<std::string>{}(identity) | 1; }

}  // namespace

// A reference makes its target readable for the readers of the new schema, so its author must be able to read it.
Status Candidate::pin_references() {
  for (Reference& reference : definition.references) {
    if (std::max(reference.name.size(), reference.subject.size()) > kSubjectBytesMax) {
      return call_.fail(Code::schema_too_large, "The name and the subject of a reference can each have at most " +
                                                    std::to_string(kSubjectBytesMax) + " bytes.");
    }
    const std::string target = qualified(context_of(subject_), reference.subject);
    if (!call_.may_read(target)) {
      const Entries referrers = call_.store.referrers(target, reference.version);
      const auto is_own = [&](const Entry* one) { return one->is_used_by(subject_); };
      if (std::none_of(referrers.begin(), referrers.end(), is_own)) TRY(call_.require_read(target));
    }
    if (reference.version != kLatest) continue;
    if (const auto* const latest = latest_of(call_.store.versions(target))) reference.version = latest->first;
  }
  return ok();
}

Status Candidate::read(const JsonNode& request) {
  Result<Definition> given = read_definition(request);
  if (!given) return call_.fail_for_schema(given.error());
  definition = *std::move(given);
  if (definition.text.size() > kTextBytesMax || definition.references.size() > kReferencesMax) {
    return call_.fail(Code::schema_too_large, "A schema can have at most " + std::to_string(kTextBytesMax) +
                                                  " bytes and " + std::to_string(kReferencesMax) + " references.");
  }
  TRY(check_contract_size(call_, definition));
  TRY(pin_references());
  normalizes_ = call_.flag("normalize") || call_.setting(Key::Kind::config, subject_, "normalize").text == "true";
  schema_ = call_.parsed->of(definition, context_of(subject_), Strictness::fresh, call_.steps_left);
  if (!schema_) {
    validity_ = schema_.error();
    schema_ = call_.parsed->of(definition, context_of(subject_), Strictness::stored, call_.steps_left);
  }
  if (!schema_) return ok();
  sketch_ = sketch(definition.type, definition.text);
  for (size_t form = 0; form <= size_t{normalizes_}; ++form) {
    identities_[form] = schema().identity(form == 1);
    hashes_[form] = identity_hash(identities_[form]);
  }
  return ok();
}

Status Candidate::check_valid() {
  if (!validity_) return call_.fail_for_schema(validity_.error());
  for (const Reference& one : definition.references) {
    const Version* const target = call_.store.find(qualified(context_of(subject_), one.subject), one.version);
    if (target != nullptr && !target->is_deleted) continue;
    return call_.fail(Code::invalid_schema, "Invalid schema: it references " + version_name(one.subject, one.version) +
                                                ", which is deleted or does not exist.");
  }
  return ok();
}

Definition Candidate::printed() const {
  Definition result = definition;
  // A stored text must stay within the limit, or it could not be parsed again.
  if (std::string text = schema().text(normalizes_); text.size() <= kTextBytesMax) result.text = std::move(text);
  if (normalizes_) result.references = sorted_references(definition);
  return result;
}

bool Candidate::has_contract_of(const Entry& entry, bool is_optional) {
  const auto matches = [&](const std::string& own, const std::string& stored) {
    if ((is_optional && own.empty()) || own == stored) return true;
    steps_left_ -= static_cast<int64_t>(own.size() + stored.size());
    return steps_left_ > 0 && is_same_contract(own, stored);
  };
  return matches(definition.metadata, entry.definition.metadata) &&
         matches(definition.rule_set, entry.definition.rule_set);
}

bool Candidate::has_schema_of(const Entry& entry, bool normalizes) {
  const Definition& stored = entry.definition;
  if (stored.type != definition.type) return false;
  const bool has_references = stored.references == definition.references;
  if (has_references && stored.text == definition.text) return true;
  if (!schema_ || entry.sketch() != sketch_) return false;
  if (!has_references && (!normalizes || sorted_references(stored) != sorted_references(definition))) return false;
  size_t& hash = entry.identity_hashes[size_t{normalizes}];
  if (hash != 0 && hash != hashes_[size_t{normalizes}]) return false;
  const Result<SchemaPointer> other = call_.parsed->of(entry, steps_left_);
  if (!other) return false;
  const std::string identity = (*other)->identity(normalizes);
  hash = identity_hash(identity);
  return identity == identities_[size_t{normalizes}];
}

// Generated Avro classes contain the types that their registered schema references.
bool Candidate::is_expansion_of(const Entry& entry) {
  if (!schema_ || definition.type != Type::avro || !definition.references.empty()) return false;
  if (entry.definition.type != Type::avro || entry.definition.references.empty()) return false;
  const Result<SchemaPointer> other = call_.parsed->of(entry, steps_left_);
  return other && (*other)->expanded_identity(normalizes_) == identities_[size_t{normalizes_}];
}

const Versions::value_type* Candidate::find_version(bool with_deleted) {
  const Versions& versions = call_.store.versions(subject_);
  for (const bool is_exact : {true, false}) {
    for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
      if (at->second.is_deleted && !with_deleted) continue;
      const Entry& entry = *at->second.entry;
      const bool has_schema = is_exact ? has_schema_of(entry, false)
                                       : (normalizes_ && has_schema_of(entry, true)) || is_expansion_of(entry);
      if (has_schema && has_contract_of(entry, /*is_optional=*/true)) return &*at;
    }
  }
  return nullptr;
}

const Entry* Candidate::find_in_context() {
  const Definition own = printed();
  const std::string_view context = context_of(subject_);
  // An ID that another registry has given to several texts must not spread.
  const auto is_unambiguous = [&](const Entry& entry) {
    const Entries all = call_.store.with_id(entry.id);
    return std::count_if(all.begin(), all.end(), [&](const Entry* one) { return one->context == context; }) == 1;
  };
  // An equal Protobuf schema can have other comments, which its ID would reveal.
  const auto may_share = [&](const Entry& entry) {
    return definition.type != Type::protobuf || entry.definition.text == own.text || call_.may_read(entry);
  };
  for (const Entries& entries : {call_.store.with_guid(guid_of(own)), call_.store.with_sketch(sketch_)}) {
    for (const Entry* one : entries) {
      if (one->context == context && has_schema_of(*one, normalizes_) && has_contract_of(*one, /*is_optional=*/false) &&
          is_unambiguous(*one) && may_share(*one))
        return one;
    }
  }
  return nullptr;
}

}  // namespace millrace::schemas
