#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>

#include "cli/browse/cursor.h"
#include "cli/browse/filter.h"

namespace millrace::browse {

enum class Detail : uint8_t { usual, complete, line };

// The members of all queries in browse.h.
struct Query {
  std::string topic;
  Order order = Order::newest;
  std::set<int32_t> partitions;  // empty: all
  int64_t offset = kAbsent, time = kAbsent;
  std::optional<Cursor> cursor;
  size_t limit = 50;
  Filter filter;
  std::string exact_key;  // "" unless the search may leave out the partitions of other keys
  Detail detail = Detail::usual;
  Format key_format = Format::automatic, value_format = Format::automatic;
  Side part = Side::value;

  // Ignores unknown members. Error: invalid_argument, with a sentence.
  static Result<Query> parse(const nlohmann::json& object);
};

}  // namespace millrace::browse
