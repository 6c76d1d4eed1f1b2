#pragma once

#include <functional>

#include "broker/tiering/revision.h"

namespace millrace::tiering {

// The records that a rebuilt manifest must list.
struct RebuildRange {
  RemoteLogId log;
  Offset from;
  Offset to;
  std::function<bool(const ObjectName&)> is_of_this_log;  // excludes the uploads of another history
};

// Fills an empty revision with the objects that the bucket has, if the manifest is damaged or the metadata log has lost
// commits. Fails with not_found if the objects have a gap.
Task<Status> rebuild_manifest(Bucket& bucket, const RebuildRange& range, Revision& revision);

}  // namespace millrace::tiering
