#include <limits>

#include "broker/groups/classic/transition.h"
#include "broker/groups/state/share_decisions.h"
#include "broker/groups/state/share_records.h"

namespace millrace::coordinator {
namespace {

const ShareTopic* find_share_topic(const ShareGroups& groups, const SharePartitionId& id) {
  const ShareGroup* const group = groups.find(id.group);
  if (group == nullptr) return nullptr;
  const auto found = group->topics.find(id.topic);
  return found == group->topics.end() ? nullptr : &found->second;
}

ShareStateReply read_share_pages(const ShareGroups& groups, const SharePartitionId& id, const StoredShareHead& stored,
                                 int64_t from) {
  ShareStateReply reply{.owner = stored.ownership.owner, .head = stored.head};
  const ShareGroups::Pages::Rows& pages = groups.pages().rows(stored.pages);
  auto page = pages.lower_bound(from);
  for (size_t bytes = 0; page != pages.end() && bytes < kSharePagesBytes; ++page) {
    reply.pages.push_back({page->first, page->second});
    bytes += page->second.size() + id.group.size() + kSharePageOverhead;
  }
  reply.more = page != pages.end();
  return reply;
}

}  // namespace

GroupDecision<ShareStateReply> decide_share_load(const ShareGroups& groups, const ShareStateCommand& command,
                                                 const ClusterView& cluster, const Uuid& new_owner) {
  const SharePartitionId& id = command.id;
  if (groups.find(id.group) == nullptr) return just(ShareStateReply{GroupErrc::group_id_not_found});
  const ShareTopic* const topic = find_share_topic(groups, id);
  if (topic == nullptr || id.partition.value() < 0 || id.partition.value() >= cluster.partitions_of(id.topic)) {
    return just(ShareStateReply{GroupErrc::unknown_topic_or_partition});
  }
  StoredShareHead stored = groups.head_of(*topic, id.topic, id.partition);
  if (command.leader_epoch < stored.ownership.leader_epoch)
    return just(ShareStateReply{GroupErrc::fenced_leader_epoch});
  stored.ownership = {.topic = id.topic, .leader_epoch = command.leader_epoch, .owner = new_owner};
  if (stored.pages.is_zero()) stored.pages = new_owner;  // any unique id will do
  auto decision = just(read_share_pages(groups, id, stored, std::numeric_limits<int64_t>::min()));
  decision.records.push_back(share_head_record(topic->heads, id.partition, &stored));
  return decision;
}

GroupDecision<ShareStateReply> decide_share_access(const ShareGroups& groups, const ShareStateCommand& command) {
  using Kind = ShareStateCommand::Kind;
  const auto fenced = [] { return just(ShareStateReply{GroupErrc::fenced_state_epoch}); };
  const SharePartitionId& id = command.id;
  const ShareTopic* const topic = find_share_topic(groups, id);
  if (topic == nullptr || command.owner.is_zero()) return fenced();
  StoredShareHead stored = groups.head_of(*topic, id.topic, id.partition);
  if (command.owner != stored.ownership.owner) return fenced();
  if (command.kind == Kind::read) return just(read_share_pages(groups, id, stored, command.from_page));

  auto decision = just(ShareStateReply{.owner = command.owner});
  if (command.kind == Kind::check) return decision;
  if (command.kind != Kind::write) return just(ShareStateReply{GroupErrc::invalid_request});
  if (command.sequence > 0 && command.sequence == stored.ownership.sequence) return decision;
  if (command.sequence != ++stored.ownership.sequence) return fenced();
  for (const SharePage& page : command.pages) {
    const Bytes* const before = groups.pages().find(stored.pages, page.index);
    const bool is_unchanged = before == nullptr ? page.data.empty() : *before == page.data;
    if (!is_unchanged) decision.records.push_back(share_page_record(stored.pages, page));
  }
  stored.head = command.head;
  stored.ownership.leader_epoch = std::max(stored.ownership.leader_epoch, command.leader_epoch);
  decision.records.push_back(share_head_record(topic->heads, id.partition, &stored));
  return decision;
}

}  // namespace millrace::coordinator
