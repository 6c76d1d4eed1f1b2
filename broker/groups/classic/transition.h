#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/state/decisions.h"

namespace millrace::coordinator {

// Changes one group for a decision. Works on a copy, collects records and replies, and becomes a Decision at the end.
// Only this class changes the phase of a group after Group::start():
//
//   empty ──join──► preparing ──all joined or timeout──► completing ──leader's assignment──► stable
//                     ▲  │ no members: empty                  │                                │
//                     └──┴──── a member joins, changes, leaves or expires ◄───────────────────┘
class Transition {
 public:
  // An empty ConsumerGroup or streams group becomes a classic group. Groups::has_consumers() must be false.
  Transition(const Groups& groups, const std::string& group, machine::Now now);

  Group& group() { return group_; }

  void answer_join(ReplyToken token, JoinReply reply) { effects_.joins.emplace_back(token, std::move(reply)); }
  void answer_sync(ReplyToken token, SyncReply reply) { effects_.syncs.emplace_back(token, std::move(reply)); }
  // Returns a member's view of the current generation; the leader also gets the list of members.
  JoinReply current_generation(const Member& member, bool with_members) const;

  // Add or update a member with the data of the command. Its reply waits in the join phase under the command's token.
  void add_member(const JoinCommand& command, const std::string& id);
  void update_member(const JoinCommand& command, const std::string& id);
  // Gives a static instance a new member id. Replies that wait under the old id get a fencing error.
  void replace_static_member(const std::string& instance, const std::string& old_id, const std::string& new_id);
  // Replies that wait under the id get unknown_member_id.
  void remove_member(const std::string& id);
  void count_expired() { ++effects_.members_expired; }

  void rebalance();      // starts a rebalance, or checks whether the current one is complete
  void check_joined();   // ends the join phase if all members have joined
  void complete_join();  // ends the join phase with the members that have joined
  void store_assignment(const SyncCommand& command);  // of the leader
  void refuse_syncs(GroupErrc error);                 // members that wait for their assignment get the error
  void log_group();                                   // adds a record of the group
  void extend_initial_delay_or_complete();

  template <class Reply>
  GroupDecision<Reply> finish(Reply reply) {
    effects_.alarm = group_.next_look();
    return {.records = std::move(records_),
            .reply = {std::move(reply), std::move(effects_)},
            .also = [group = std::make_shared<Group>(std::move(group_))](Groups& groups) {
              groups.install(std::move(*group));
            }};
  }

 private:
  void enter(GroupPhase phase);
  void prepare_rebalance();
  bool elect_joined_leader();
  void release(Member& member, GroupErrc error);  // answers the replies that wait for the member

  const GroupConfig& config_;
  const machine::Now now_;
  Group group_;
  std::vector<machine::Record> records_;
  Effects effects_;
};

// Returns a decision that changes nothing.
template <class Reply>
GroupDecision<Reply> just(Reply reply) {
  return {.records = {}, .reply = {std::move(reply), {}}, .also = {}};
}

}  // namespace millrace::coordinator
