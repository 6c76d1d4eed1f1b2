#pragma once

#include "broker/metadata/commands/access_commands.h"
#include "broker/metadata/state/decisions.h"

// The parts of decide(ChangeAccess). They do not look at the cluster's level.
namespace millrace::metadata {

Decision<AccessReply> decide_access(const ClusterImage& image, const CreateAcls& command, Timestamp now);
Decision<AccessReply> decide_access(const ClusterImage& image, const DeleteAcls& command, Timestamp now);
Decision<AccessReply> decide_access(const ClusterImage& image, const AlterScram& command, Timestamp now);
Decision<AccessReply> decide_access(const ClusterImage& image, const PutUser& command, Timestamp now);
Decision<AccessReply> decide_access(const ClusterImage& image, const CreateToken& command, Timestamp now);
Decision<AccessReply> decide_access(const ClusterImage& image, const ChangeToken& command, Timestamp now);

inline bool has_acl(const ClusterImage& image, const Acl& acl) {
  return image.acls && image.acls->all.find(acl) != nullptr;
}

// Fails with policy_violation if the rule applies, and no user could change ACLs after this change.
Status check_administrator(const ClusterImage& image, const AdministratorRule& rule, const std::set<Acl>& added,
                           const std::set<Acl>& removed);
// Fails with policy_violation if the ACLs would grow beyond kAclsMax, or beyond 32 MiB of names.
Status check_room_for_acls(const ClusterImage& image, const std::set<Acl>& added, const std::set<Acl>& removed);

// For ACLs that anybody but their owner removes. The owner could otherwise remove an equal denial that is created
// later.
void disown_denials(const ClusterImage& image, const std::set<Acl>& removed, std::vector<machine::Record>& records);

// The reply of a command with one item.
inline Decision<AccessReply> only_item(Status outcome) {
  Decision<AccessReply> decision;
  decision.reply.items.push_back(std::move(outcome));
  return decision;
}

}  // namespace millrace::metadata
