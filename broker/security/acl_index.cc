#include "broker/security/acl_index.h"

#include <map>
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
    : is_open_without_acls_(is_open_without_acls) {
  change_to(std::move(acls));
}

AclIndex::AclIndex(const AclIndex& before, std::shared_ptr<const metadata::Acls> acls) : AclIndex(before) {
  change_to(std::move(acls));
}

void AclIndex::change_to(std::shared_ptr<const metadata::Acls> acls) {
  const metadata::Acls none;
  std::map<std::string_view, AclRules::Differences> of_principals;
  AclRules::Differences of_all;
  const auto note = [&](const auto* old, const auto* now) {
    const metadata::Acl& acl = (now != nullptr ? now : old)->first;
    const AclRules::Pattern<std::string_view> pattern{acl.type, acl.is_prefix, acl.name};
    const int difference = now != nullptr ? 1 : -1;
    if (is_open_without_acls_) of_all[pattern][{}] += difference;
    // Other types of principals match no client.
    if (!acl.principal.starts_with(metadata::kUserPrefix) && !acl.principal.starts_with(metadata::kGroupPrefix)) return;
    AclRules::Rule rule{.hosts = metadata::HostRange::parse(acl.host).value()};
    (acl.allows ? rule.allows : rule.denies) = covered_by(acl);
    of_principals[acl.principal][pattern][rule] += difference;
  };
  decltype(none.all)::compare_entries((acls_ ? *acls_ : none).all, (acls ? *acls : none).all, note);
  protected_.change(std::move(of_all));
  for (auto& [principal, differences] : of_principals) {
    RulesByName& by_name = principal.starts_with(metadata::kUserPrefix) ? of_users_ : of_groups_;
    const std::string_view name = principal.substr(principal.find(':') + 1);
    const auto* const present = by_name.find(name);
    const auto rules = present != nullptr ? std::make_shared<AclRules>(**present) : std::make_shared<AclRules>();
    rules->change(std::move(differences));
    rules->empty() ? by_name.erase(name) : by_name.put(std::string(name), rules);
  }
  const auto* const of_anyone = of_users_.find(std::string_view("*"));
  of_anyone_ = of_anyone != nullptr ? of_anyone->get() : nullptr;
  acls_ = std::move(acls);
}

std::vector<GroupWithAcls> AclIndex::find_groups(const UserGroups& groups) const {
  std::vector<GroupWithAcls> found;
  if (!groups || of_groups_.empty()) return found;
  for (const std::string& name : *groups) {
    if (const auto* const rules = of_groups_.find(name)) found.push_back({name, rules->get()});
  }
  return found;
}

void AclIndex::for_rules_of(const Caller& caller, const auto& visit) const {
  if (of_anyone_ != nullptr) visit(*of_anyone_);
  if (const auto* const own = of_users_.find(caller.user)) visit(**own);
  for (const GroupWithAcls& group : caller.groups) visit(*group.rules);
}

uint32_t AclIndex::allowed_on(const Caller& caller, ResourceType type, std::string_view name, bool is_prefix) const {
  AclRules::Verdict verdict{.host = caller.host};
  for_rules_of(caller, [&](const AclRules& rules) { rules.consult(type, name, is_prefix, verdict); });
  if (is_open_without_acls_ && !verdict.has_acls) {
    protected_.consult(type, name, is_prefix, verdict);
    if (!verdict.has_acls) return kAllOperations;
  }
  return verdict.allows & ~verdict.denies;
}

uint32_t AclIndex::allowed(const Caller& caller, ResourceType type, std::string_view name) const {
  const uint32_t own = allowed_on(caller, type, name, false);
  std::optional<std::string_view> original = type == ResourceType::topic ? acl::topic_of_saved(name) : std::nullopt;
  if (!original) return own;
  // A pattern, or the lack of ACLs, must not open the saved records of a topic that the caller may not use. The longest
  // names have lost their end, so their topic is unknown.
  static_assert(acl::kShortenedSavedBytes == metadata::kTopicNameBytesMax);
  uint32_t inherited = name.size() < acl::kShortenedSavedBytes ? kAllOperations : 0;
  for (; original; original = acl::topic_of_saved(*original)) inherited &= allowed_on(caller, type, *original, false);
  AclRules::Verdict named{.host = caller.host};
  for_rules_of(caller, [&](const AclRules& rules) { rules.consult_pattern({type, false, name}, named); });
  return own & (inherited | named.allows);
}

bool AclIndex::may_write_a_topic(const Caller& caller) const {
  constexpr uint32_t kWrite = bit_of(Operation::write);
  const auto allows = [&](std::string_view name, bool is_prefix) {
    return (allowed_on(caller, ResourceType::topic, name, is_prefix) & kWrite) != 0;
  };
  bool may = allows("", true);  // all topics, or those without ACLs
  for_rules_of(caller, [&](const AclRules& rules) { may = may || rules.any_writable(allows); });
  return may;
}

}  // namespace millrace::security
