#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/metadata/commands/mirror_commands.h"
#include "broker/mirror/control/acl_patterns.h"
#include "broker/mirror/spec.h"

// Chooses the ACLs of the source that a mirror copies. Pure. They must not reach the resources of other teams:
// - No new ALLOW covers a topic that this cluster owns, even in the trash. A pattern that would is copied as one ACL
//   for each copy. A standby does not narrow a pattern for the topics that its mirror selects.
// - If this cluster has topics of its own, no new ALLOW covers groups that the mirror does not select, or all
//   transactional IDs.
// - An ALLOW comes with every DENY that overlaps it. If such a DENY cannot be copied, the ALLOW is removed.
// - No new DENY covers what this cluster owns, except where a copied ALLOW does. A pattern that would is narrowed to
//   the copies and to the ALLOWs that it limits. This does not apply between a primary and its standby.
// - A copied DENY stays on promoted topics, and where it limits a copied ALLOW on the trash. If the source also copies
//   this cluster, it stays on all own topics. There is room for 1,000 that the source has lifted, which the topics
//   share equally. A lifted pattern is narrowed to those topics, unless it covers more than 100 of them.
// - The parts of narrowed patterns take at most half of a mirror's room, because a team can multiply them by creating
//   topics. A DENY whose parts have no room is copied whole.
// - No fault of one ACL, and no limit, keeps the revocation of a copied ALLOW from being copied. New ACLs never
// displace copied ones. The controller adds two rules (metadata::FollowAcls). A copied ALLOW that was deleted here is
// not created again. Only a source that is an administrator of this cluster can remove the ACLs that were set here.
namespace millrace::mirror {

struct SourceAcls {
  std::vector<metadata::Acl> valid;
  std::vector<metadata::Acl> invalid_denials{};  // only the resources and principals are set
};

struct AccessHere {
  Names copies{};
  Names promoted{};
  Names own_topics{};  // all that are no copies of this mirror, including the promoted ones
  Names trashed{};     // this cluster's own deleted topics, which a permission on their name would open
  Names groups{};      // of the source, that the mirror selects
  std::set<metadata::Acl> copied{};
  std::set<metadata::Acl> deleted{};  // those of `copied` that do not exist
  bool is_copied_by_source = false;   // the source is also the standby of some topics
  size_t room = metadata::kMirroredAccessMax;
  std::set<metadata::Acl> own{};  // that were set here
  Names coming{};                 // other names whose denials guard records of the source; they get no permissions
  bool is_source_administrator = false;
  size_t capacity = metadata::kMirroredAccessMax;  // some kinds of ACLs get only a share of it
};

struct AclChoice {
  std::vector<metadata::Acl> created{};  // see metadata::FollowAcls
  std::vector<metadata::Acl> kept{};
  Names narrowed{};       // the copies that have got ACLs of their own in place of a pattern
  std::string problem{};  // why some are left out
  Names closed{};         // the copies that lack a permission, because the trash has a topic with their name
  Names exposed{};        // present and coming copies that a permission set here opens, because a denial has no room
  std::vector<metadata::Acl> lifted{};  // the denials in `kept` that the source no longer has
};

// Renames like Spec::principal_here(), but a name never turns into the wildcard, and a denial for everyone remains one.
std::string principal_of_acl(const Spec& spec, const std::string& at_source, bool allows);

AclChoice choose_acls(const Spec& spec, const SourceAcls& source, const AccessHere& here);

}  // namespace millrace::mirror
