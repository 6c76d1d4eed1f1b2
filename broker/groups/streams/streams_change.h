#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/groups/streams/streams_decisions.h"

namespace millrace::coordinator::streams {

// Changes one streams group for a decision, as ConsumerChange does for a consumer group. It works on a copy, and
// finish() turns the difference into records. Pointers to members are valid until the next call that is not const.
//
//   put_member(), remove_member() ──► the group's epoch rises ──► update_targets() ──► reconcile(), member by member
class Change {
 public:
  Change(const Groups& groups, const std::string& id, const Context& context);

  const Group& group() const { return group_; }
  const Member& member(const std::string& id) const;  // it must exist
  const Settings& settings() const { return settings_; }
  Memory& memory() { return memory_; }
  ConsumerTimers& timers() { return memory_.timers; }
  // These cache their results in memory(). The group must have a topology.
  const Layout& layout();
  const std::shared_ptr<const Endpoints>& endpoints();

  // Prepares the group for its first member, whose topology it takes. Returns false if the id belongs to a group that
  // cannot be replaced.
  bool open(std::shared_ptr<const Topology> topology);
  void put_member(const std::string& id, Profile profile);
  // Gives the place of a static member to its successor, without a rebalance.
  void replace_member(Member old, const std::string& new_id);
  void mark_away(const std::string& id);
  void remove_member(const std::string& id);  // `id` must not refer into the group

  // Runs the assignor if its input has changed, unless it has to wait until next_assignment().
  void update_targets();
  TimePoint next_assignment() const;
  // Whether update_targets() has kept the old targets, because the new ones did not fit a record batch.
  bool has_oversized_targets() const { return effects_.oversized_group.has_value(); }
  // Moves the member one step towards its target. Returns whether its assigned tasks have changed.
  bool reconcile(const Heartbeat& heartbeat);
  void hear(const std::string& id);

  template <class Reply>
  GroupDecision<Reply> finish(Reply reply) {
    GroupDecision<Unit> decided = finish();
    return {std::move(decided.records), {std::move(reply), std::move(decided.reply.effects)}, std::move(decided.also)};
  }
  GroupDecision<Unit> finish();

 private:
  void set_holding(const std::string& id, Holding holding);
  void erase(const std::string& id);
  void raise_epoch();
  bool compute_targets();  // false: their records are too large, and nothing has changed

  const Groups& groups_;
  const std::string& id_;
  const Context& context_;
  const TimePoint now_;
  const Settings settings_;
  const Group& before_;
  Group group_;
  Memory memory_;
  bool needs_epoch_ = false;  // the assignor's input has changed
  bool replaces_classic_ = false;
  Effects effects_;
};

}  // namespace millrace::coordinator::streams
