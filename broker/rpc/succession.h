#pragma once

#include <optional>

#include "broker/metadata/image/cluster_image.h"
#include "broker/rpc/wire/handshake.h"

namespace millrace::rpc {

// Checks whether a calling process may act for its broker. Only a lock in the data directory prevents two processes
// from being the same broker and voter, so a copy of the directory makes such duplicates possible. The first process
// keeps its place while it is connected. Its successor is accepted once the kernel has closed the old connections.
//
// `known` is the broker's registration, if any; `connected` is its process with a stream to this broker. Errors, each a
// sentence with the remedy: duplicate_registration if a later process has registered; in_use if another process with
// the same data directory is connected. Processes with another directory are not checked here.
Status check_succession(const Identity& caller, const metadata::BrokerImage* known,
                        const std::optional<Identity>& connected);

}  // namespace millrace::rpc
