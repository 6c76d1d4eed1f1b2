#include "broker/security/acl_index.h"

#include <optional>

#include "broker/metadata/image/topic_name.h"

namespace millrace::security {
namespace {

constexpr uint32_t kAllOperations = ~0U;

uint32_t covered_by(const metadata::Acl& acl) {
  using enum Operation;
  const Operation operation = acl.operation;
  if (operation == all) return kAllOperations;
  uint32_t bits = AclIndex::bit_of(operation);
  if (!acl.allows) return bits;
  if (operation == read || operation == write || operation == Operation::remove || operation == alter) {
    bits |= AclIndex::bit_of(describe);
  }
  return operation == alter_configs ? bits | AclIndex::bit_of(describe_configs) : bits;
}

}  // namespace

AclIndex::AclIndex(std::shared_ptr<const metadata::Acls> acls, bool is_open_without_acls)
    : acls_(std::move(acls)), is_open_without_acls_(is_open_without_acls) {
  if (!acls_) return;
  for (const auto& [acl, nothing] : acls_->all) {
    Resources& resources = by_type_[static_cast<size_t>(acl.type)];
    Resource& resource = (acl.is_prefix ? resources.prefixed : resources.literal)[acl.name];
    // A principal of another type matches no client, but its resource has an ACL.
    if (!acl.principal.starts_with(metadata::kUserPrefix)) continue;
    const std::string_view user = std::string_view(acl.principal).substr(metadata::kUserPrefix.size());
    Rule rule{.hosts = metadata::HostRange::parse(acl.host).value()};
    (acl.allows ? rule.allows : rule.denies) = covered_by(acl);
    (user == "*" ? resource.of_anyone : resource.of_users[user]).push_back(rule);
    if (acl.type == ResourceType::topic && (rule.allows & bit_of(Operation::write)) != 0) {
      resources.writers[user].push_back(&acl);
    }
  }
  for (Resources& resources : by_type_) {
    resources.prefixes = PrefixFilter(resources.prefixed.size());
    for (const auto& [name, resource] : resources.prefixed) resources.prefixes.add(name);
  }
}

void AclIndex::consult(const ByName<Resource>& resources, std::string_view name, const Caller& caller,
                       Verdict& verdict) {
  const auto resource = resources.find(name);
  if (resource == resources.end()) return;
  verdict.has_acls = true;
  std::optional<metadata::HostRange::Address> address;
  const auto apply = [&](const std::vector<Rule>& rules) {
    for (const Rule& rule : rules) {
      if (!rule.hosts.is_everywhere()) {
        if (!address) address = metadata::HostRange::address_of(caller.host);
        if (!address || !rule.hosts.contains(*address)) continue;
      }
      verdict.allows |= rule.allows;
      verdict.denies |= rule.denies;
    }
  };
  apply(resource->second.of_anyone);
  const auto& of_users = resource->second.of_users;
  if (const auto own = of_users.find(caller.user); own != of_users.end()) apply(own->second);
}

AclIndex::Verdict AclIndex::verdict_on(const Caller& caller, ResourceType type, std::string_view name,
                                       bool is_prefix) const {
  const Resources& resources = by_type_[static_cast<size_t>(type)];
  Verdict verdict;
  if (!is_prefix) consult(resources.literal, name, caller, verdict);
  consult(resources.literal, "*", caller, verdict);
  resources.prefixes.for_candidates(
      name, [&](std::string_view prefix) { consult(resources.prefixed, prefix, caller, verdict); });
  return verdict;
}

uint32_t AclIndex::allowed(const Caller& caller, ResourceType type, std::string_view name) const {
  const Verdict verdict = verdict_on(caller, type, name, false);
  const uint32_t own = operations_of(verdict);
  std::optional<std::string_view> original = type == ResourceType::topic ? acl::topic_of_saved(name) : std::nullopt;
  if (!original) return own;
  // A pattern, or the lack of ACLs, must not open the saved records of a topic that the caller may not use. The longest
  // names have lost their end, so their topic is unknown.
  uint32_t inherited = name.size() < metadata::kTopicNameBytesMax ? kAllOperations : 0;
  for (; original; original = acl::topic_of_saved(*original))
    inherited &= operations_of(verdict_on(caller, type, *original, false));
  Verdict named;
  consult(by_type_[static_cast<size_t>(type)].literal, name, caller, named);
  return own & (inherited | named.allows);
}

uint32_t AclIndex::operations_of(const Verdict& verdict) const {
  if (!verdict.has_acls) return is_open_without_acls_ ? kAllOperations : 0;
  return verdict.allows & ~verdict.denies;
}

bool AclIndex::may_write_a_topic(const Caller& caller) const {
  const auto allows = [&](std::string_view name, bool is_prefix) {
    return (operations_of(verdict_on(caller, ResourceType::topic, name, is_prefix)) & bit_of(Operation::write)) != 0;
  };
  if (allows("", true)) return true;  // all topics, or those without ACLs
  const auto& writers = by_type_[static_cast<size_t>(ResourceType::topic)].writers;
  for (const std::string_view user : {caller.user, std::string_view("*")}) {
    const auto own = writers.find(user);
    if (own == writers.end()) continue;
    for (const metadata::Acl* acl : own->second) {
      if (allows(acl->name, acl->is_prefix)) return true;
    }
  }
  return false;
}

}  // namespace millrace::security
