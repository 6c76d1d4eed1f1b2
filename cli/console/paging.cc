#include "cli/console/paging.h"

#include <algorithm>

#include "broker/base/strings.h"

namespace millrace::cli {

std::string sorted_column(const console::Arguments& given) {
  const std::string sort = given.text("sort");
  return sort.substr(sort.starts_with('-') ? 1 : 0);
}

Result<nlohmann::json> one_page(std::vector<ListedRow> rows, const console::Arguments& given,
                                const std::function<nlohmann::json(size_t index)>& row_json) {
  const std::string search = to_lower(trim(given.text("search")));
  std::erase_if(rows, [&](const ListedRow& row) { return to_lower(row.name).find(search) == std::string::npos; });
  const bool descends = given.text("sort").starts_with('-'), is_by_name = sorted_column(given) == "name";
  std::sort(rows.begin(), rows.end(), [&](const ListedRow& a, const ListedRow& b) {
    if (a.number.has_value() != b.number.has_value()) return a.number.has_value();
    if (a.number != b.number) return (a.number < b.number) != descends;
    const int order = is_by_name ? a.name.compare(b.name) : a.text.compare(b.text);
    return order == 0 ? a.index < b.index : (order < 0) != descends;
  });
  TRY_ASSIGN(size_t page, given.number("page"));
  page = std::min(page, (std::max<size_t>(rows.size(), 1) - 1) / kPageRows);
  nlohmann::json shown = nlohmann::json::array();
  for (size_t i = page * kPageRows; i < rows.size() && shown.size() < kPageRows; ++i)
    shown.push_back(row_json(rows[i].index));
  return nlohmann::json{{"total", rows.size()}, {"page", page}, {"rows", std::move(shown)}};
}

}  // namespace millrace::cli
