#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "broker/schemas/store/store.h"

namespace millrace::schemas {

// Parses schemas together with their references in one store, and keeps those that were used lately. Parsing counts
// against the steps of a request. The errors are those of parse(). Not thread-safe.
class ParsedSchemas {
 public:
  static constexpr size_t kKeptBytesMax = size_t{16} << 20;  // of the sources

  explicit ParsedSchemas(const Store& store) : store_(store) {}

  Result<SchemaPointer> of(const Entry& entry, int64_t& steps_left);
  Result<SchemaPointer> of(const Definition& definition, std::string_view context, Strictness strictness,
                           int64_t& steps_left) const;
  void drop_unused();                                     // those that were not needed since the previous call
  void prepare(const Entry& entry, int64_t& steps_left);  // like of(), but leaves room for the needs of requests

 private:
  struct Kept {
    SchemaPointer schema;
    size_t bytes = 0;
    bool was_used = true;
  };

  const Store& store_;
  std::map<uint64_t, Kept> kept_;  // by serial
  size_t kept_bytes_ = 0;
};

}  // namespace millrace::schemas
