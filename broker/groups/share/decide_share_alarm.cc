#include "broker/groups/state/burial.h"
#include "broker/groups/state/share_decisions.h"
#include "broker/groups/state/share_records.h"

namespace millrace::coordinator {
namespace {

uint32_t end_share_sessions(const ShareGroups& groups, TimePoint now, Burial& step) {
  uint32_t count = 0;
  GroupNames changed;
  for (const auto& [end, group, member] : groups.sessions()) {
    if (end > now || step.is_full()) break;
    step.add(share_assignment_record(group, member, nullptr));
    step.add(share_profile_record(group, member, nullptr));
    if (changed.insert(group).second) step.add(share_epoch_record(group, groups.find(group)->epoch.next()));
    ++count;
  }
  return count;
}

// Deletes heads and pages that nothing refers to. Deleting a head orphans its pages, which a later step deletes.
void sweep_share_orphans(const ShareGroups& groups, Burial& step) {
  for (const Uuid& table : groups.pages().orphans()) {
    for (const auto& [index, data] : groups.pages().rows(table)) {
      if (step.is_full()) return;
      step.add(share_page_record(table, {.index = index}));
    }
  }
  for (const Uuid& table : groups.heads().orphans()) {
    for (const auto& [partition, head] : groups.heads().rows(table)) {
      if (step.is_full()) return;
      step.add(share_head_record(table, partition, nullptr));
    }
  }
}

}  // namespace

GroupDecision<Unit> decide_share_alarm(const ShareGroups& groups, TimePoint now) {
  GroupDecision<Unit> decision;
  Burial step(decision.records);
  decision.reply.effects.members_expired = end_share_sessions(groups, now, step);
  sweep_share_orphans(groups, step);
  decision.reply.effects.alarm = groups.next_alarm(now);  // due again if this step had work
  return decision;
}

}  // namespace millrace::coordinator
