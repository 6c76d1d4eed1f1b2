#pragma once

#include "broker/base/metrics.h"

namespace millrace::backup {

struct BackupMetrics {
  Counter uploaded_bytes;
  Counter failures;  // rounds without a consistent restore point
};

}  // namespace millrace::backup
