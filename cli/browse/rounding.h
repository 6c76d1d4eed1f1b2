#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace millrace::browse {

// Tools such as jq 1.6 round all numbers to doubles. Returns `edited` with the digits that they have in `original`,
// which is "" if it is unknown. Error: invalid_argument, with a clause, if it cannot tell which digits a number had.
Result<std::string> undo_rounding(std::string_view edited, std::string_view original);

}  // namespace millrace::browse
