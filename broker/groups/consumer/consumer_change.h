#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/state/consumer_decisions.h"

namespace millrace::coordinator {

// Changes one ConsumerGroup for a decision. Works on a copy; finish() turns the difference into records. Only those
// records change the real group, so a new coordinator loads the state that the old one had. A decision that refuses
// its command drops the change. Pointers to members are valid until the next call that is not const.
//
//   put_member(), remove_member() ──► the group's epoch rises ──► update_targets() ──► reconcile(), member by member
class ConsumerChange {
 public:
  ConsumerChange(const Groups& groups, const std::string& id, const Context& context);

  const ConsumerGroup& group() const { return group_; }
  const ConsumerMember& member(const std::string& id) const;  // it must exist
  const ConsumerTimes& times() const { return times_; }
  ConsumerTimers& timers() { return timers_; }
  bool is_full() const;

  // Creates the group if it is missing, from the classic group of its id if there is one. The context of an error is
  // a sentence for the client.
  Status open();
  // Expressions match only topics that pass the filter. As in Kafka, it is that of the member whose heartbeat comes
  // first. Without a filter, a cluster that hides topics keeps its matches.
  void filter_topics(const TopicFilter& filter) { may_describe_ = filter; }
  // Finds the topics of an expression that is new to the group. Call it before put_member(). Errors: Pattern::parse().
  Status add_pattern(const std::string& text);
  void put_member(const std::string& id, Profile profile);  // also hears it
  void hear(const std::string& id);
  // Gives the place of a static member to its successor, without a rebalance.
  void replace_member(ConsumerMember old, const std::string& new_id);
  void mark_away(const std::string& id);
  void remove_member(const std::string& id);  // `id` must not refer into the group

  // Runs the assignor if the group or its topics have changed and the assignment interval has passed.
  void update_targets();
  bool has_oversized_targets() const { return effects_.oversized_group.has_value(); }  // so the old ones stay
  // Applies next_holding(). Returns whether the assigned partitions have changed.
  bool reconcile(const std::string& id, const std::optional<Partitions>& owned);

  // Converts the group into a classic one if only classic members are left.
  template <class Reply>
  GroupDecision<Reply> finish(Reply reply) {
    GroupDecision<Unit> decided = finish();
    return {std::move(decided.records), {std::move(reply), std::move(decided.reply.effects)}, std::move(decided.also)};
  }
  GroupDecision<Unit> finish();

 private:
  void set_profile(const std::string& id, std::shared_ptr<const Profile> profile);
  void erase(const std::string& id);
  void match_patterns_again();
  void update_epoch();
  bool compute_targets();  // false: their records are too large, and nothing has changed
  std::optional<GroupDecision<Unit>> as_classic_group();

  const Groups& groups_;
  const ConsumerConfig& config_;
  const std::string& id_;
  const Context& context_;
  const TimePoint now_;
  const ConsumerTimes times_;
  const ConsumerGroup& before_;
  ConsumerGroup group_;
  ConsumerTimers timers_;
  TopicFilter may_describe_;
  bool needs_epoch_ = false;  // the assignor's input has changed
  bool replaces_classic_ = false;
  Effects effects_;
};

}  // namespace millrace::coordinator
