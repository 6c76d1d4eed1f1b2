#pragma once

#include "broker/base/logger.h"

namespace millrace::tiering {

inline const Logger kLog("tiering");

}  // namespace millrace::tiering
