#pragma once

#include "broker/backup/context.h"

// A restored topic ignores its retention for a while. Retention deletes from the front, so that also keeps the records
// that are written later. The hold of a topic therefore ends early once those have outlived the retention.
namespace millrace::backup {

// Returns one such partition of each topic, among those that this broker leads.
Task<std::vector<metadata::DownloadedPartition>> find_overdue(const Context& context, const metadata::Restore& restore);

// On the controller's broker: asks the leaders, and ends these holds. The next call makes up for any failure.
Task<Done> end_overdue_holds(const Context& context, Uuid restore);

}  // namespace millrace::backup
