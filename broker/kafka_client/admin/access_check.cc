#include "broker/kafka_client/admin/access_check.h"

#include <algorithm>
#include <set>

#include "broker/base/strings.h"
#include "broker/kafka_client/admin/configs.h"

namespace millrace::kafka_client {

namespace {

constexpr const char* kSuperUsersKey = "super.users";
constexpr const char* kOpenWithoutAclsKey = "allow.everyone.if.no.acl.found";

bool covers_host(const std::string& hosts, const std::string& host) {
  if (hosts == "*") return true;
  const auto range = acl::HostRange::parse(hosts);
  const auto address = acl::HostRange::address_of(host);
  return range && address && range->contains(*address);
}

// Matches the ACLs that apply to the resource.
AclFilter filter_for(const AccessQuestion& question) {
  return acl::resource_filter(question.type, question.name, AclPattern::match);
}

// Only an ACL that allows implies other operations.
bool covers_operation(const Acl& acl, AclOperation asked) {
  using Op = AclOperation;
  const Op own = acl.operation;
  if (own == asked || own == Op::all) return true;
  if (!acl.allows) return false;
  if (asked == Op::describe) return own == Op::read || own == Op::write || own == Op::remove || own == Op::alter;
  return asked == Op::describe_configs && own == Op::alter_configs;
}

// `what` is one of AccessVerdict::unknown.
void note_unknown(AccessVerdict& verdict, const std::string& what) {
  if (std::ranges::count(verdict.unknown, what) > 0) return;
  verdict.unknown.push_back(what);
  const std::string other_acls = verdict.is_allowed ? " Other ACLs deny it " : " Other ACLs allow it ";
  if (what == "host") {
    verdict.reason += other_acls + "from certain hosts.";
  } else if (what == "groups") {
    verdict.reason += other_acls + "to certain groups.";
  } else {
    verdict.reason += " The brokers do not show " + what + ", which could allow it.";
  }
}

bool is_of_group(const Acl& acl) { return acl.principal.starts_with(acl::kGroupPrefix); }

bool covers_principal(const Acl& acl, const AccessQuestion& question) {
  if (acl.principal == question.principal || acl.principal == acl::kAnyone) return true;
  return is_of_group(acl) && question.groups &&
         std::ranges::count(*question.groups, acl.principal.substr(acl::kGroupPrefix.size())) > 0;
}

// Names the group through which the ACLs apply, unless one of them applies anyway.
std::string through_group(const AccessQuestion& question, const std::vector<Acl>& acls) {
  const auto is_indirect = [&](const Acl& acl) { return is_of_group(acl) && acl.principal != question.principal; };
  return !acls.empty() && std::ranges::all_of(acls, is_indirect) ? " as a member of " + acls.front().principal : "";
}

// `acls` are those of the resource.
AccessVerdict decide_operation(const AccessQuestion& question, const std::vector<Acl>& acls) {
  const AclOperation operation = question.operation;
  std::vector<Acl> allowing;
  std::vector<Acl> denying;
  std::set<AclPermission> elsewhere, of_other_groups;
  for (const Acl& acl : acls) {
    if (!covers_operation(acl, operation)) continue;
    if (!covers_principal(acl, question)) {
      const bool may_apply = question.host.empty() || covers_host(acl.host, question.host);
      if (!question.groups && is_of_group(acl) && may_apply) of_other_groups.insert(acl.permission());
    } else if (covers_host(acl.host, question.host)) {
      (acl.allows ? allowing : denying).push_back(acl);
    } else if (question.host.empty()) {
      elsewhere.insert(acl.permission());
    }
  }
  const std::string what = acl_word(operation) + " for " + question.principal +
                           through_group(question, denying.empty() ? allowing : denying);
  if (!denying.empty()) return {false, "An ACL denies " + what + ", and a denial always wins.", denying};
  AccessVerdict verdict{!allowing.empty(), (allowing.empty() ? "No ACL allows " : "An ACL allows ") + what, allowing};
  const auto is_direct = [&](const Acl& acl) { return acl.operation == operation; };
  if (verdict.is_allowed && std::none_of(allowing.begin(), allowing.end(), is_direct)) {
    verdict.reason += ", because " + acl_word(allowing.front().operation) + " implies it";
  }
  verdict.reason += ".";
  const AclPermission opposite = verdict.is_allowed ? AclPermission::deny : AclPermission::allow;
  if (elsewhere.contains(opposite)) note_unknown(verdict, "host");
  if (of_other_groups.contains(opposite)) note_unknown(verdict, "groups");
  return verdict;
}

AccessVerdict decide_resource(const AccessQuestion& question, std::vector<Acl> acls,
                              const AuthorizerSettings& settings) {
  const AclFilter of_resource = filter_for(question);
  std::erase_if(acls, [&](const Acl& acl) { return !acl.matches(of_resource); });
  if (acls.empty() && settings.is_open_without_acls.value_or(false)) {
    return {true, std::string("The resource has no ACLs, and ") + kOpenWithoutAclsKey + " is true."};
  }
  AccessVerdict verdict = decide_operation(question, acls);
  if (acls.empty() && !settings.is_open_without_acls.has_value()) note_unknown(verdict, kOpenWithoutAclsKey);
  return verdict;
}

std::optional<AccessQuestion> about_original(AccessQuestion question) {
  const auto name = question.type == AclResource::topic ? acl::topic_of_saved(question.name) : std::nullopt;
  if (!name) return std::nullopt;
  question.name = std::string(*name);
  return question;
}

std::optional<AccessQuestion> about_cluster(AccessQuestion question) {
  const bool has_both = question.operation == AclOperation::create || question.operation == AclOperation::remove;
  if (question.type != AclResource::topic || !has_both) return std::nullopt;
  question.type = AclResource::cluster;
  question.name = std::string(acl::kClusterResource);
  return question;
}

// Saved records need an ACL with their exact name, or else the same permission on each topic that they come from.
AccessVerdict decide_with_originals(const AccessQuestion& question, const std::vector<Acl>& acls,
                                    const AuthorizerSettings& settings) {
  AccessVerdict verdict = decide_resource(question, acls, settings);
  if (!verdict.is_allowed || !about_original(question)) return verdict;
  std::vector<Acl> exact = acls;
  std::erase_if(
      exact, [&](const Acl& acl) { return acl.type != question.type || acl.is_prefix || acl.name != question.name; });
  const AccessVerdict named = decide_operation(question, exact);
  if (named.is_allowed) return verdict;
  const auto refuse = [&](AccessVerdict refusal) {
    for (const std::string& what : named.unknown) note_unknown(refusal, what);
    return refusal;
  };
  if (question.name.size() >= acl::kShortenedSavedBytes) {
    return refuse({false, "Saved records whose name was shortened need an ACL with their exact name."});
  }
  for (auto original = about_original(question); original; original = about_original(*original)) {
    AccessVerdict inherited = decide_resource(*original, acls, settings);
    inherited.reason.insert(0, "Saved records also need the permission on their topic, " + original->name + ". ");
    if (!inherited.is_allowed) return refuse(std::move(inherited));
    for (const std::string& what : inherited.unknown) note_unknown(verdict, what);
  }
  return verdict;
}

AccessVerdict decide_all_operations(AccessQuestion question, const std::vector<Acl>& acls,
                                    const AuthorizerSettings& settings) {
  AccessVerdict verdict{true, "ACLs allow every operation for " + question.principal + "."};
  std::set<Acl> allowing;
  for (const AclOperation operation : operations_on(question.type)) {
    question.operation = operation;
    AccessVerdict one = decide_with_originals(question, acls, settings);
    if (!one.is_allowed) return one;
    if (one.acls.empty()) verdict.reason = one.reason;  // The resource is open without ACLs.
    allowing.insert(one.acls.begin(), one.acls.end());
    for (const std::string& what : one.unknown) note_unknown(verdict, what);
  }
  verdict.acls.assign(allowing.begin(), allowing.end());
  sort_acls(verdict.acls);
  return verdict;
}

// Apache Kafka lists these properties only if they are set, and then hides their values.
AuthorizerSettings read_authorizer_settings(Cluster& cluster) {
  if (!cluster.view(std::vector<std::string>{}) || cluster.brokers().empty()) return {};
  const admin::ConfigResource broker{admin::ConfigResource::Type::broker,
                                     std::to_string(cluster.brokers().front().id.value())};
  const auto configs = read_configs(cluster, {broker});
  if (!configs || configs->front().empty()) return {};
  AuthorizerSettings settings{"", false};
  for (const ConfigEntry& entry : configs->front()) {
    if (entry.key == kSuperUsersKey) {
      settings.super_users = entry.value.value_or("");
      if (entry.is_sensitive) settings.super_users.reset();
    } else if (entry.key == kOpenWithoutAclsKey) {
      settings.is_open_without_acls = equal_ignoring_case(entry.value.value_or(""), "true");
      if (entry.is_sensitive) settings.is_open_without_acls.reset();
    }
  }
  return settings;
}

}  // namespace

bool is_ip_address(const std::string& text) {
  return text.find('%') == std::string::npos && acl::HostRange::address_of(text).has_value();
}

AccessVerdict decide_access(const AccessQuestion& question, const std::vector<Acl>& acls,
                            const AuthorizerSettings& settings) {
  const std::string super_users = settings.super_users.value_or("");
  for (const std::string_view user : millrace::split(super_users, ';')) {
    if (trim(user) == question.principal) return {true, question.principal + " is a super user, so ACLs do not apply."};
  }
  AccessVerdict verdict = question.operation == AclOperation::all ? decide_all_operations(question, acls, settings)
                                                                  : decide_with_originals(question, acls, settings);
  if (!verdict.is_allowed && !settings.super_users) note_unknown(verdict, kSuperUsersKey);
  return verdict;
}

AccessVerdict decide_with_cluster(const AccessQuestion& question, const std::vector<Acl>& acls,
                                  const AuthorizerSettings& settings) {
  AccessVerdict verdict = decide_access(question, acls, settings);
  const std::optional<AccessQuestion> wider = about_cluster(question);
  if (verdict.is_allowed || !wider) return verdict;
  AccessVerdict of_cluster = decide_access(*wider, acls, settings);
  if (!of_cluster.is_allowed) {
    for (const std::string& what : of_cluster.unknown) note_unknown(verdict, what);
    return verdict;
  }
  const std::string verb = question.operation == AclOperation::create ? "create" : "delete";
  of_cluster.reason.insert(
      0, "The permission on the cluster suffices to " + verb + " any topic, whatever that topic's ACLs say. ");
  return of_cluster;
}

Result<AccessVerdict> check_access(Cluster& cluster, const AccessQuestion& question) {
  std::vector<AclFilter> filters;
  for (std::optional about = question; about; about = about_original(*about)) filters.push_back(filter_for(*about));
  if (const auto wider = about_cluster(question)) filters.push_back(filter_for(*wider));
  std::set<Acl> all;
  for (const AclFilter& filter : filters) {
    const auto acls = list_acls(cluster, filter);
    if (!acls && acls.error().code != Errc::policy_violation) return acls.error();
    if (!acls) return AccessVerdict{true, "The cluster has no authorizer, so every client may do everything."};
    all.insert(acls->begin(), acls->end());
  }
  std::vector<Acl> sorted(all.begin(), all.end());
  sort_acls(sorted);
  return decide_with_cluster(question, sorted, read_authorizer_settings(cluster));
}

}  // namespace millrace::kafka_client
