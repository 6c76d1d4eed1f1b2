#pragma once

#include "broker/groups/share_state.h"
#include "broker/protocol/messages/access_share_state.h"

namespace millrace::queues {

// Convert between the commands of the coordinator and the messages of AccessShareState. Decoded bytes are copied, so
// that stored state does not keep a whole frame in memory.
using StateOperation = protocol::AccessShareStateRequest::ShareStateOperation;
using StateResult = protocol::AccessShareStateResponse::ShareStateResult;

StateOperation to_message(const coordinator::ShareStateCommand& command);
StateResult to_message(const coordinator::ShareStateReply& reply);
coordinator::ShareStateCommand from_message(const StateOperation& operation);
coordinator::ShareStateReply from_message(const StateResult& result);

}  // namespace millrace::queues
