#pragma once

#include "broker/base/logger.h"

namespace millrace::security {

inline const Logger kLog("security");

}  // namespace millrace::security
