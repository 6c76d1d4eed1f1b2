#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "broker/schemas/formats/references.h"
#include "broker/schemas/store/store.h"

namespace millrace::schemas {

inline constexpr size_t kElementsMax = 200'000;  // of a new schema with its references; see count_elements()

// Parses schemas together with their references in one store, and keeps those that were used lately. Parsing counts
// against the steps of a request. The errors are those of parse(). Not thread-safe.
class ParsedSchemas {
 public:
  static constexpr size_t kKeptBytesMax = size_t{32} << 20;

  explicit ParsedSchemas(const Store& store) : store_(store) {}

  Result<SchemaPointer> of(const Entry& entry, int64_t& steps_left);
  Result<SchemaPointer> of(const Definition& definition, std::string_view context, Strictness strictness,
                           int64_t& steps_left);
  // It differs for two definitions, or at two times, if their references lead to different schemas.
  std::string key_of_references(const Definition& definition, std::string_view context) const;

  void drop_unused();                                     // those that were not needed since the previous call
  void prepare(const Entry& entry, int64_t& steps_left);  // like of(), but leaves room for the needs of requests

 private:
  struct Kept {
    SchemaPointer schema;
    SchemaPointer sibling{};  // the one in `siblings_` whose references it shares
    size_t bytes = 0;
    bool was_used = true;
  };

  Result<Kept> parse_with(const Entry& entry, Precedence precedence, Strictness strictness, int64_t& steps_left);
  Result<Kept> parse_any(const Entry& entry, Strictness strictness, int64_t& steps_left);

  const Store& store_;
  std::map<uint64_t, Kept> kept_;         // by serial
  std::map<std::string, Kept> siblings_;  // empty Protobuf schemas, by the keys of their references
  size_t kept_bytes_ = 0;
};

}  // namespace millrace::schemas
