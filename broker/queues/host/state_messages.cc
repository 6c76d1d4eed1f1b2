#include "broker/queues/host/state_messages.h"

namespace millrace::queues {

namespace {

template <class Message, class State>
Message with_encoded_state(Message message, const State& state) {
  message.owner = state.owner;
  message.head = {state.head.end.value(), state.head.start.value(), state.head.unfinished, state.head.epochs};
  for (const coordinator::SharePage& page : state.pages) message.pages.push_back({page.index, page.data});
  return message;
}

template <class State, class Message>
State with_decoded_state(State state, const Message& message) {
  state.owner = message.owner;
  state.head = {Offset(message.head.end_offset), Offset(message.head.start_offset), message.head.unfinished,
                Bytes::copy_of(message.head.epochs.view())};
  for (const auto& page : message.pages) state.pages.push_back({page.index, Bytes::copy_of(page.data.view())});
  return state;
}

}  // namespace

StateOperation to_message(const coordinator::ShareStateCommand& command) {
  return with_encoded_state(StateOperation{.kind = static_cast<int8_t>(command.kind),
                                           .group_id = command.id.group,
                                           .topic_id = command.id.topic,
                                           .partition_index = command.id.partition.value(),
                                           .leader_epoch = command.leader_epoch.value(),
                                           .sequence = command.sequence,
                                           .from_page = command.from_page},
                            command);
}

StateResult to_message(const coordinator::ShareStateReply& reply) {
  return with_encoded_state(StateResult{.error_code = static_cast<int16_t>(reply.error), .more = reply.more}, reply);
}

coordinator::ShareStateCommand from_message(const StateOperation& operation) {
  using coordinator::ShareStateCommand;
  return with_decoded_state(
      ShareStateCommand{.kind = static_cast<ShareStateCommand::Kind>(operation.kind),
                        .id = {operation.group_id, operation.topic_id, PartitionIndex(operation.partition_index)},
                        .leader_epoch = LeaderEpoch(operation.leader_epoch),
                        .sequence = operation.sequence,
                        .from_page = operation.from_page},
      operation);
}

coordinator::ShareStateReply from_message(const StateResult& result) {
  const auto error = static_cast<coordinator::GroupErrc>(result.error_code);
  return with_decoded_state(coordinator::ShareStateReply{.error = error, .more = result.more}, result);
}

}  // namespace millrace::queues
