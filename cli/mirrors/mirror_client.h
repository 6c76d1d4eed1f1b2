#pragma once

#include <cstdint>

#include "broker/kafka_client/retries.h"
#include "broker/protocol/messages/manage_mirrors.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::cli {

using MirrorRequest = protocol::ManageMirrorsRequest;
using MirrorAnswer = protocol::ManageMirrorsResponse;
using protocol::MirrorAction;

inline constexpr int16_t kMirrorLevel = 10;  // of the feature millrace.version

// Sends a request about mirrors, and repeats it for up to `patience` during elections and restarts of brokers. Errors
// have complete messages. They are those of kafka_client::Connection, and:
//   unsupported_version   the broker is not Millrace, or too old
//   invalid_config        bad properties or client settings
//   timed_out             a broker or the source cannot be reached
//   invalid_argument      any other refusal
Result<MirrorAnswer> manage_mirrors(kafka_client::Cluster& cluster, MirrorAction action, MirrorRequest request,
                                    Duration patience = kafka_client::kFailureMax);

}  // namespace millrace::cli
