// ImageBuilder: ACLs, users and delegation tokens.

#include "broker/metadata/records/image_builder.h"
#include "broker/metadata/records/own_copy.h"

namespace millrace::metadata {

Status ImageBuilder::change(const AclRecord& record) {
  auto& all = own_copy(own_acls_, image_->acls).all;
  record.exists ? all.put(record.acl, {}) : all.erase(record.acl);
  image_->acls = all.empty() ? nullptr : own_acls_;
  return ok();
}

Status ImageBuilder::change(const UserRecord& record) {
  Users& users = own_copy(own_users_, image_->users);
  if (const User* const before = users.by_name.find(record.name)) {
    for (const std::string& alias : before->owned.aliases) users.by_alias.erase(alias);
  }
  for (const std::string& alias : record.user.owned.aliases) users.by_alias.put(alias, record.name);
  record.user.is_empty() ? users.by_name.erase(record.name) : users.by_name.put(record.name, record.user);
  image_->users = own_users_;
  return ok();
}

Status ImageBuilder::change(const DelegationTokenRecord& record) {
  auto& tokens = own_copy(own_users_, image_->users).tokens;
  record.token ? tokens.put(record.id, *record.token) : tokens.erase(record.id);
  image_->users = own_users_;
  return ok();
}

Status ImageBuilder::change(const LoginSecretRecord& record) {
  own_copy(own_users_, image_->users).secret = record.secret;
  image_->users = own_users_;
  return ok();
}

void add_access_snapshot(const ClusterImage& image, std::vector<MetadataRecord>& records) {
  if (image.acls) {
    for (const auto& [acl, nothing] : image.acls->all) records.emplace_back(AclRecord{acl});
  }
  if (!image.users) return;
  records.emplace_back(LoginSecretRecord{image.users->secret});
  for (const auto& [name, user] : image.users->by_name) records.emplace_back(UserRecord{name, user});
  for (const auto& [id, token] : image.users->tokens) records.emplace_back(DelegationTokenRecord{id, token});
}

}  // namespace millrace::metadata
