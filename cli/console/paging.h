#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <vector>

#include "cli/console/server/arguments.h"

namespace millrace::cli {

inline constexpr size_t kPageRows = 25;

// A row of a list that the server searches, sorts and pages.
struct ListedRow {
  size_t index = 0;  // in the caller's list
  std::string_view name{};
  // The row's value in the sorted column. Unknown numbers come last in both directions.
  std::string_view text{};
  std::optional<int64_t> number{};
};

// The argument `sort` names a column, after a "-" for descending order.
std::string sorted_column(const console::Arguments& given);
// `total`, and the `rows` of one `page` of those that match `search`. A page beyond the end stands for the last one,
// because rows can disappear while a page is open.
Result<nlohmann::json> one_page(std::vector<ListedRow> rows, const console::Arguments& given,
                                const std::function<nlohmann::json(size_t index)>& row_json);

}  // namespace millrace::cli
