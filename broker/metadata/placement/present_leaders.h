#pragma once

#include <vector>

#include "broker/metadata/placement/survey.h"

// The planner takes preferred leaders for leaders. These functions correct its results for those who ask what the
// cluster looks like now.
namespace millrace::metadata {

// Returns `totals`, which are those of the survey's cluster, with each partition's actual leader.
std::vector<planner::Totals> with_present_leaders(const Survey& survey, std::vector<planner::Totals> totals);

// Makes the plan begin with the actual leaders. If preferred leaders `are_elected`, it adds their elections as moves.
// Otherwise the actual leaders stay, except where the plan moves their partitions.
void begin_with_present_leaders(planner::Plan& plan, const Survey& survey, bool are_elected);

// Like Survey::named(), but with the actual leader first in `before`.
PlannedMove named_from_present(const Survey& survey, const planner::Move& move);

}  // namespace millrace::metadata
