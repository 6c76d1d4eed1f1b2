#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/machine/record.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// An entry of the cluster's configuration that only controllers write: the highest level of millrace.version whose
// records the metadata log has held. The cluster cannot return to a lower level, because a broker's log may keep such
// records after later ones have undone them.
inline constexpr std::string_view kLevelInUse = "millrace.controller.level.in.use";

// Call it in each decision that adds records of `level`.
void add_level_in_use(std::vector<machine::Record>& records, const ClusterImage& image, int16_t level);

// Fails with unsupported_version below `level`. The message says that `subjects` need it.
Status require_level(const ClusterImage& image, int16_t level, std::string_view subjects);

}  // namespace millrace::metadata
