#pragma once

#include "broker/base/result.h"

namespace millrace::machine {

// Translates an error of a coordinator's log for a waiting client. `Code` is an enumeration of Kafka's error codes.
template <class Code>
Code client_error_of(const Error& error) {
  switch (error.code) {
    case Errc::message_too_large:
      return Code::unknown_server_error;
    case Errc::not_leader:
    case Errc::shutting_down:
    case Errc::outcome_unknown:
    case Errc::storage_offline:
    case Errc::io:
    case Errc::disk_full:
    case Errc::no_descriptors:
    case Errc::fenced_leader_epoch:
      return Code::not_coordinator;
    default:
      return Code::coordinator_not_available;
  }
}

}  // namespace millrace::machine
