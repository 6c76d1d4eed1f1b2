#pragma once

#include "broker/base/logger.h"

namespace millrace::objects {

inline const Logger kLog("objects");

}  // namespace millrace::objects
