#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "broker/schemas/formats/json/json_types.h"

namespace millrace::schemas {

using Branches = std::vector<const JsonType*>;

// Finds a maximum bipartite matching, and removes its pairs from both lists. `may_go_on` gets the work since its last
// call, and can end the search.
void remove_matching(Branches& left, Branches& right, const std::function<bool(const JsonType&, const JsonType&)>& fit,
                     const std::function<bool(size_t)>& may_go_on);

}  // namespace millrace::schemas
