#pragma once

#include <span>

#include "broker/base/config_table.h"

// The broker properties of share groups and streams groups. Most are defaults and limits of group configurations, and
// are read through group_config.h. Read those below with effective_broker_int() or effective_broker_config().
namespace millrace::metadata {

extern const ConfigKey kShareMaxSize;
extern const ConfigKey kShareMaxSessions;
extern const ConfigKey kShareWaitingMaxBytes;
extern const ConfigKey kDeadLetterPrefix;
extern const ConfigKey kDeadLetterAutoCreate;
extern const ConfigKey kStreamsMaxSize;

std::span<const ConfigKey> group_properties();

}  // namespace millrace::metadata
