#pragma once

#include <string>
#include <string_view>

#include "broker/io/file_system.h"
#include "broker/raft/core/types.h"
#include "broker/storage/segment/segment_file.h"

namespace millrace::raft {

// Checks every entry in the segments of `directory`. Run it before the log is opened, because opening truncates at the
// first damage. Damage may be a tail that a crash tore; its entries were never durable, so never confirmed. Damage
// among durable entries is an error (corrupt, with file and position). Entries are durable if they lie before `flushed`
// (from the quorum state), or before the flushed offset that a later intact entry has recorded. A missing segment
// counts as damage.
//
// `suffix` ends the names of the segments.
//
// Returns the offset up to which entries are known to be durable. Cannot detect damage to entries of the last flush if
// nothing was written afterwards.
Result<Offset> check_log(io::FileSystem& fs, const std::string& directory, Offset flushed,
                         std::string_view suffix = storage::kLogSuffix);

}  // namespace millrace::raft
