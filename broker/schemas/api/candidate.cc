#include "broker/schemas/api/candidate.h"

#include <algorithm>
#include <set>

#include "broker/schemas/api/contracts.h"
#include "broker/tls/crypto.h"

namespace millrace::schemas {
namespace {

std::vector<Reference> sorted_references(const Definition& definition) {
  const std::set<Reference> sorted(definition.references.begin(), definition.references.end());
  return {sorted.begin(), sorted.end()};
}

Uuid digest_of(const std::string& identity) {
  return guid_from_bytes(tls::digest(tls::Hash::sha256, identity).substr(0, Uuid().bytes.size())).value();
}

bool is_sorted(const Entry& entry) {
  if (!entry.has_sorted_keys) entry.has_sorted_keys = has_sorted_keys(entry.definition.text);
  return *entry.has_sorted_keys;
}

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
  int64_t& steps_left = call_.progress.steps_left;
  schema_ = call_.parsed->of(definition, context_of(subject_), Strictness::fresh, steps_left);
  if (!schema_) {
    validity_ = schema_.error();
    schema_ = call_.parsed->of(definition, context_of(subject_), Strictness::stored, steps_left);
  }
  if (schema_) {
    sketch_ = sketch(definition.type, definition.text);
  } else if (validity_.error().code == Errc::malformed && scalar_in(request, "schemaType").empty()) {
    validity_.error().context += "; it was read as Avro, because the request has no \"schemaType\"";
  }
  return ok();
}

// A producer that another registry has let through goes on to make schemas of the same kind.
bool Candidate::may_be_invalid() {
  if (!schema_ || validity_.error().code != Errc::malformed) return false;
  if (call_.setting(Key::Kind::config, subject_, "validateNewSchemas").text == "false") return true;
  const Versions& versions = call_.store.versions(subject_);
  for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
    const Entry& entry = *at->second.entry;
    if (entry.definition.type != definition.type) continue;
    if (!entry.is_invalid) {
      if (call_.pauses()) return false;
      const auto fresh =
          call_.parsed->of(entry.definition, entry.context, Strictness::fresh, call_.progress.steps_left);
      const bool is_invalid =
          !fresh && fresh.error().code == Errc::malformed && call_.parsed->of(entry, call_.progress.steps_left);
      if (call_.progress.steps_left <= 0) return false;
      entry.is_invalid = is_invalid;
    }
    if (*entry.is_invalid) return true;
  }
  return false;
}

Status Candidate::check_valid() {
  if (!validity_ && !may_be_invalid()) return call_.fail_for_schema(validity_.error());
  for (const Reference& one : definition.references) {
    const Version* const target = call_.store.find(qualified(context_of(subject_), one.subject), one.version);
    if (target != nullptr && !target->is_deleted) continue;
    return call_.fail(Code::invalid_schema, "Invalid schema: it references " + version_name(one.subject, one.version) +
                                                ", which is deleted or does not exist.");
  }
  return ok();
}

// Printing can make a text too long or too deep, and in Avro the order of references can matter.
void Candidate::take_stored_form() {
  Definition stored = definition;
  stored.text = schema().text(normalizes_);
  if (normalizes_) stored.references = sorted_references(definition);
  const bool is_reordered = stored.references != definition.references;
  if (stored.text == definition.text && !is_reordered) return;
  Result<SchemaPointer> again =
      call_.parsed->of(stored, context_of(subject_), Strictness::stored, call_.progress.steps_left);
  if (!again || (*again)->identity(normalizes_) != schema().identity(normalizes_)) return;
  if (is_reordered && (*again)->expanded_identity(true) != schema().expanded_identity(true)) return;
  definition = std::move(stored);
  schema_ = std::move(again);
  identities_[0] = {};
}

bool Candidate::has_contract_of(const Entry& entry, bool is_optional) {
  const auto matches = [&](const std::string& own, const std::string& stored) {
    if ((is_optional && own.empty()) || own == stored) return true;
    contract_bytes_left_ -= static_cast<int64_t>(own.size() + stored.size());
    return contract_bytes_left_ > 0 && is_same_contract(own, stored);
  };
  return matches(definition.metadata, entry.definition.metadata) &&
         matches(definition.rule_set, entry.definition.rule_set);
}

bool Candidate::has_identity_of(const Entry& entry, bool normalizes, bool expands) {
  Uuid& stored = entry.identities.at(2 * size_t{expands} + size_t{normalizes});
  if (stored.is_zero()) {
    if (call_.progress.unreadable.contains(entry.serial) || call_.pauses()) return false;
    const Result<SchemaPointer> other = call_.parsed->of(entry, call_.progress.steps_left);
    if (!other) {
      // This is not kept in the entry, because an import may still bring a reference that it lacks.
      call_.progress.unreadable.insert(entry.serial);
      return false;
    }
    const std::string identity = expands ? (*other)->expanded_identity(normalizes) : (*other)->identity(normalizes);
    call_.progress.steps_left -= static_cast<int64_t>(identity.size());
    stored = digest_of(identity);
  }
  Uuid& own = identities_.at(size_t{normalizes});
  if (own.is_zero()) own = digest_of(schema().identity(normalizes));
  return own == stored;
}

bool Candidate::has_schema_of(const Entry& entry, bool normalizes) {
  const Definition& stored = entry.definition;
  if (stored.type != definition.type) return false;
  const bool has_references = stored.references == definition.references;
  if (has_references && stored.text == definition.text) return true;
  if (!schema_ || entry.sketch() != sketch_) return false;
  if (!has_references && (!normalizes || sorted_references(stored) != sorted_references(definition))) return false;
  return has_identity_of(entry, normalizes, /*expands=*/false);
}

// Karapace sorts the keys of what it stores, so their order cannot count for such a text.
bool Candidate::is_like(const Entry& entry) {
  if (normalizes_) return has_schema_of(entry, true);
  if (definition.type == Type::protobuf || entry.sketch() != sketch_) return false;
  return is_sorted(entry) && entry.definition.references == definition.references && has_schema_of(entry, true);
}

// Generated Avro classes contain the types that their registered schema references.
bool Candidate::is_expansion_of(const Entry& entry) {
  if (!schema_ || definition.type != Type::avro || !definition.references.empty()) return false;
  if (entry.definition.type != Type::avro || entry.definition.references.empty()) return false;
  return has_identity_of(entry, normalizes_ || is_sorted(entry), /*expands=*/true);
}

const Versions::value_type* Candidate::find_version(bool with_deleted) {
  const Versions& versions = call_.store.versions(subject_);
  for (const bool is_exact : {true, false}) {
    for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
      if (at->second.is_deleted && !with_deleted) continue;
      const Entry& entry = *at->second.entry;
      const bool has_schema = is_exact ? has_schema_of(entry, false) : is_like(entry) || is_expansion_of(entry);
      if (has_schema && has_contract_of(entry, /*is_optional=*/true)) return &*at;
    }
  }
  return nullptr;
}

const Entry* Candidate::find_in_context() {
  const std::string_view context = context_of(subject_);
  // An ID that another registry has given to several texts must not spread.
  const auto is_unambiguous = [&](const Entry& entry) {
    const Entries all = call_.store.with_id(entry.id);
    return std::count_if(all.begin(), all.end(), [&](const Entry* one) { return one->context == context; }) == 1;
  };
  // An equal Protobuf schema can have other comments, which its ID would reveal.
  const auto may_share = [&](const Entry& entry) {
    return definition.type != Type::protobuf || entry.definition.text == definition.text ||
           (call_.is_for_tenant() ? entry.is_used_by(subject_) : call_.may_read(entry));
  };
  for (const Entries& entries : {call_.store.with_guid(guid_of(definition)), call_.store.with_sketch(sketch_)}) {
    for (const Entry* one : entries) {
      if (one->context == context && (has_schema_of(*one, false) || is_like(*one)) &&
          has_contract_of(*one, /*is_optional=*/false) && is_unambiguous(*one) && may_share(*one))
        return one;
    }
  }
  return nullptr;
}

}  // namespace millrace::schemas
