#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/uuid.h"
#include "broker/schemas/formats/schema.h"
#include "broker/schemas/store/json_fields.h"

namespace millrace::schemas {

// The code names a context by the prefix of its subjects: ":.NAME:", or "" for the default one.
std::string_view context_of(std::string_view subject);
inline std::string_view unqualified(std::string_view subject) { return subject.substr(context_of(subject).size()); }
// The stored name of a subject, which is in `context` unless it names one itself.
std::string qualified(std::string_view context, std::string_view subject);

struct Reference {
  std::string name;
  std::string subject;  // as it was given
  int32_t version = 0;
  friend auto operator<=>(const Reference&, const Reference&) = default;
};

// What a client registers.
struct Definition {
  Type type = Type::avro;
  std::string text;
  std::vector<Reference> references;
  std::string metadata, rule_set;  // JSON, or ""

  size_t bytes() const;
};

// Requests, responses and records have the same members for it. Error: malformed.
Result<Definition> read_definition(const JsonNode& object);
void write_definition(const Definition& definition, std::string_view text, JsonObject& out);

Uuid guid_of(const Definition& definition);
std::string guid_text(const Uuid& guid);
std::optional<Uuid> guid_from_bytes(std::string_view bytes);
std::optional<Uuid> parse_guid(std::string_view text);

// A stored schema. It exists while a version of some subject uses it.
struct Entry {
  using Use = std::pair<std::string_view, int32_t>;  // a subject and its version

  Definition definition;
  int32_t id = 0;
  Uuid guid;
  uint64_t serial = 0;  // unique in its store
  std::string_view context;
  std::set<Use> uses;
  // Results of parsing, which are kept once they were needed.
  mutable std::optional<uint64_t> known_sketch;
  mutable std::array<Uuid, 4> identities{};  // digests, for each way to compare schemas; zero: not known
  mutable std::optional<uint32_t> known_elements;
  mutable std::optional<bool> is_invalid, has_sorted_keys;  // by the rules for new schemas; in all objects of its text
  mutable std::optional<std::vector<size_t>> record_names;  // their hashes, sorted

  uint64_t sketch() const;
  size_t elements() const;  // see count_elements()
  bool is_used_by(std::string_view subject) const;
};

}  // namespace millrace::schemas
