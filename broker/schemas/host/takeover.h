#pragma once

#include <string>
#include <vector>

#include "broker/io/random.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/schemas/api/call.h"
#include "broker/schemas/host/messages.h"

// Keeps IDs unique when the registry continues another one. See docs/internals/mirrors.md#schemas.
namespace millrace::schemas {

// The records that must precede any change after `_schemas` was restored, undeleted or promoted. Usually none.
std::vector<NewRecord> takeover_records(const metadata::ClusterImage& image, const Store& store, io::Random& random);

// Returns why the mirrors that import schemas forbid the records of the call, or "".
std::string objection_of_mirrors(const metadata::ClusterImage& image, const Call& call, const Forwarded& forwarded);

}  // namespace millrace::schemas
