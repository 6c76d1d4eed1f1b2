#include "operator/plan/users/user_plan.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "broker/tls/crypto.h"
#include "operator/api/connect_prefixes.h"
#include "operator/api/namespace_prefixes.h"
#include "operator/desired/keys.h"
#include "operator/kube/text_hash.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {
namespace {

// In the order of Kafka's numbers, which begin with 2.
constexpr std::array<std::string_view, 4> kResources{"topic", "group", "cluster", "transactionalId"};
constexpr std::array<std::string_view, 11> kOperations{
    "All",      "Read",          "Write",           "Create",       "Delete",         "Alter",
    "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite"};

template <class Words>
int8_t number_of(const Words& words, const std::string& word) {
  return static_cast<int8_t>(2 + (std::find(words.begin(), words.end(), word) - words.begin()));
}

void add_acls(const api::AclRule& rule, admin::UserChange& change) {
  const bool is_cluster = rule.resource.type == "cluster";
  for (const std::string& operation : rule.operations) {
    change.acls.push_back({.type = static_cast<acl::ResourceType>(number_of(kResources, rule.resource.type)),
                           .is_prefix = !is_cluster && rule.resource.pattern_type == "prefix",
                           .name = is_cluster ? std::string(acl::kClusterResource) : rule.resource.name,
                           .principal = "",
                           .host = rule.host,
                           .operation = static_cast<acl::Operation>(number_of(kOperations, operation)),
                           .allows = rule.type == "allow"});
  }
}

std::string_view connect_prefix_for(const api::AclRule& rule) {
  if (rule.resource.type == "group") return api::kSinkGroupPrefix;
  return rule.resource.type == "transactionalId" ? api::kLeaderTransactionPrefix : std::string_view();
}

// Denials are limited too. They would take away permissions that other teams have given, and the brokers would remove
// an administrator's equal denial together with the KafkaUser's.
std::string why_rule_is_refused(const api::KafkaCluster& cluster, const std::string& name_space,
                                const api::AclRule& rule, const std::vector<std::string>& neighbors) {
  if (rule.resource.type == "cluster") {
    const bool is_harmless = rule.type == "allow" && rule.operations == std::vector<std::string>{"IdempotentWrite"};
    return is_harmless ? "" : "spec.namespacePrefixes of the cluster allows only IdempotentWrite on it";
  }
  return api::why_connect_name_is_refused(cluster.namespace_prefixes, name_space, connect_prefix_for(rule),
                                          rule.resource.name, neighbors);
}

// The parts of a denial that lie within the namespace's prefixes, or on the derived names of Connect that `rules` have.
std::vector<api::AclRule> narrowed(const api::AclRule& denial, const api::KafkaCluster& cluster,
                                   const std::string& name_space, const std::vector<api::AclRule>& rules) {
  const api::AclResource& wide = denial.resource;
  std::vector<api::AclRule> parts;
  const auto take = [&](const api::AclResource& own) {
    const bool is_covered = wide.pattern_type == "prefix" ? own.name.starts_with(wide.name) : wide.name == "*";
    if (is_covered && own.type == wide.type && wide.type != "cluster") parts.emplace_back(denial).resource = own;
  };
  for (const std::string& prefix : api::prefixes_of(cluster.namespace_prefixes, name_space))
    take({wide.type, prefix, "prefix"});
  for (const api::AclRule& rule : rules) {
    if (!api::why_name_is_refused(cluster.namespace_prefixes, name_space, rule.resource.name).empty())
      take(rule.resource);
  }
  return parts;
}

// A mark is the letter of its cause, a space, a short hash of the credential, a space, and the time.
constexpr size_t kMarkHashAt = 2, kMarkHashLength = 8, kMarkTimeAt = kMarkHashAt + kMarkHashLength + 1;

std::string mark_hash(const std::string& credential) { return kube::text_hash(credential).substr(0, kMarkHashLength); }

}  // namespace

admin::UserChange wanted_user(const api::KafkaUser& user, const desired::UserCredentials& credentials) {
  // The salt stays, so that the previous password can work beside a new one.
  admin::UserChange change{.name = user.username,
                           .owner = user.owner(),
                           .password = credentials.password,
                           .salt = tls::digest(tls::Hash::sha256, user.uid).substr(0, 16),
                           .former_password_ms = 1000 * user.previous_password_seconds};
  const desired::UserCertificate& certificate = credentials.certificate;
  for (const tls::CertificateFacts& one : tls::facts_of(certificate.chain + certificate.former)) {
    change.aliases.push_back("x509:" + one.subject);
  }
  for (const api::UserAuthentication& login : user.authentication) {
    if (!login.subject.empty()) change.aliases.push_back("x509:" + login.subject);
    if (login.type != api::kByServiceAccount) continue;
    change.aliases.push_back("oauth:system:serviceaccount:" + user.name_space + ":" + login.name);
  }
  for (const api::AclRule& rule : user.acls) add_acls(rule, change);
  const auto limit = [&](const char* key, std::optional<int64_t> value) {
    if (value) change.quotas[key] = static_cast<double>(*value);
  };
  limit("producer_byte_rate", user.quotas.producer_byte_rate);
  limit("consumer_byte_rate", user.quotas.consumer_byte_rate);
  limit("request_percentage", user.quotas.request_percentage);
  limit("controller_mutation_rate", user.quotas.controller_mutation_rate);
  return change;
}

std::string why_refused(const api::KafkaUser& user, const api::KafkaCluster& cluster) {
  if (user.name_space == cluster.name_space) return {};
  if (!api::admits(cluster.user_namespaces, user.name_space)) {
    return "spec.userNamespaces of KafkaCluster " + cluster.name + " does not list namespace " + user.name_space;
  }
  const std::string& name = user.group.empty() ? user.username : user.group;
  const std::string why = api::why_name_is_refused(cluster.namespace_prefixes, user.name_space, name);
  if (!why.empty())
    return (user.group.empty() ? "the user" : "the group") + (" cannot have the name " + name) + ": " + why;
  if (std::ranges::count(cluster.authorization.super_users, user.username) == 0) return {};
  return user.username + " is a super user: its KafkaUser must be in namespace " + cluster.name_space;
}

bool is_admitted(const admin::OwnedUser& user, const api::KafkaCluster& cluster) {
  std::string name_space = user.owner.substr(0, user.owner.find('/'));
  if (name_space.starts_with('-')) name_space.erase(0, 1);  // marks a retained user
  std::string_view name = user.name;
  if (name.starts_with(acl::kGroupPrefix)) name.remove_prefix(acl::kGroupPrefix.size());
  return name_space == cluster.name_space ||
         (api::admits(cluster.user_namespaces, name_space) &&
          std::ranges::count(cluster.authorization.super_users, user.name) == 0 &&
          api::why_name_is_refused(cluster.namespace_prefixes, name_space, name).empty());
}

bool has_connect_acls(const api::KafkaCluster& cluster, const api::KafkaUser& user) {
  if (user.name_space == cluster.name_space || cluster.namespace_prefixes.empty()) return false;
  return std::any_of(user.acls.begin(), user.acls.end(), [](const api::AclRule& rule) {
    const std::string_view fixed = connect_prefix_for(rule);
    return !fixed.empty() && rule.resource.name.starts_with(fixed);
  });
}

std::string remove_refused_acls(const api::KafkaCluster& cluster, api::KafkaUser& user,
                                const std::vector<std::string>& neighbors) {
  if (user.name_space == cluster.name_space || cluster.namespace_prefixes.empty()) return {};
  std::vector<api::AclRule> accepted;
  std::vector<std::pair<api::AclRule, std::string /*why*/>> refused;
  for (api::AclRule& rule : user.acls) {
    std::string why = why_rule_is_refused(cluster, user.name_space, rule, neighbors);
    if (why.empty()) {
      accepted.push_back(std::move(rule));
    } else {
      refused.emplace_back(std::move(rule), std::move(why));
    }
  }
  user.acls = accepted;
  constexpr size_t kAclsOfUserMax = 5'000;  // as in the brokers
  size_t acls = 0;
  for (const api::AclRule& rule : accepted) acls += rule.operations.size();
  std::string first;
  for (const auto& [rule, why] : refused) {
    const size_t before = user.acls.size();
    if (rule.type != "allow")
      std::ranges::move(narrowed(rule, cluster, user.name_space, accepted), std::back_inserter(user.acls));
    acls += (user.acls.size() - before) * rule.operations.size();
    if (acls > kAclsOfUserMax) {
      user.acls = std::move(accepted);
      std::erase_if(user.acls, [](const api::AclRule& one) { return one.type == "allow"; });
      return "no permission and no wide deny rule has an effect, because narrowing those rules to the namespace's "
             "names gives more than " +
             std::to_string(kAclsOfUserMax) + " ACLs; name the resources in those rules";
    }
    if (user.acls.size() > before || !first.empty()) continue;
    const api::AclResource& resource = rule.resource;
    first = "the ACL for " + (resource.type == "cluster" ? "the cluster" : resource.type + " " + resource.name);
    first.append(" has no effect: ").append(why);
  }
  return first;
}

Result<std::string> checked_password(std::string text) {
  text.erase(text.find_last_not_of("\r\n") + 1);
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  if (text.empty()) return Error{Errc::invalid_argument, "it does not exist, or the password is empty"};
  if (std::all_of(text.begin(), text.end(), [](char each) { return each >= ' ' && each <= '~'; })) return text;
  return Error{Errc::invalid_argument, "the password must consist of printable ASCII characters"};
}

std::string replacement_mark(Replaced why, const std::string& credential, Timestamp now_ms) {
  return std::string(1, static_cast<char>(why)) + " " + mark_hash(credential) + " " + kube::time_text(now_ms);
}

bool is_mark_valid(const std::string& mark, const desired::SecretData& data, Timestamp now_ms) {
  constexpr Timestamp kWeekMs = 604'800'000;
  if (mark.size() <= kMarkTimeAt) return false;
  const std::optional<Timestamp> time = kube::time_of(mark.substr(kMarkTimeAt));
  const std::string hash = mark.substr(kMarkHashAt, kMarkHashLength);
  return time && now_ms - *time < kWeekMs &&
         (hash == mark_hash(data.get("password")) || hash == mark_hash(data.get("user.crt")));
}

std::optional<Condition> replacement_warning(const kube::Object& secret, const api::KafkaCluster& cluster,
                                             Timestamp now_ms) {
  const std::string mark = secret.annotation(desired::kReplaced);
  if (mark.empty() || !is_mark_valid(mark, desired::data_of(secret), now_ms)) return std::nullopt;
  const std::string name = "Secret " + secret.name();
  const auto warning = [&](const char* reason, const std::string& words) {
    return Condition{std::string(kWarning), ConditionStatus::yes, reason,
                     "at " + mark.substr(kMarkTimeAt) + ", " + words};
  };
  switch (static_cast<Replaced>(mark.front())) {
    case Replaced::before_restore:
      if (!cluster.object.has({"status", "restore", "backupId"})) return std::nullopt;
      [[fallthrough]];
    case Replaced::secret_missing:
      return warning("NewCredentials", name +
                                           " was missing, so the operator generated new credentials in place of those "
                                           "that the user had. Give them to your applications, or restore that Secret "
                                           "without its ownerReferences");
    case Replaced::foreign_authority:
      return warning("NewCertificate", "the operator replaced the certificate in " + name +
                                           ", because the cluster does not trust its issuer. Give the new one to your "
                                           "applications, or restore Secret " +
                                           desired::authorities_secret_name(cluster.name));
    case Replaced::subject_refused:
      return warning("NewCertificate",
                     "the operator replaced the certificate in " + name +
                         ", because its subject logs in as another user. Give the new one to your applications");
  }
  return std::nullopt;
}

}  // namespace millrace::plan
