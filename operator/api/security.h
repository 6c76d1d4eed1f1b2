#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/condition.h"

// The types for the security fields of a KafkaCluster; see kafka_cluster.h.
namespace millrace::api {

// The types of authentication, of listeners and of users.
inline constexpr std::string_view kByPassword = "scram-sha-512", kByCertificate = "tls",
                                  kByServiceAccount = "service-account", kByOauth = "oauth";

struct SecretRef {
  std::string name;
};
template <class Visitor, SameBut<SecretRef> S>
void visit_fields(Visitor& visit, S& reference) {
  auto& [name] = reference;
  visit("name", name);
}

struct ListenerCertificate {
  std::optional<SecretRef> secret_ref;  // none: from the operator's own authority
  std::vector<std::string> dns_names;
  std::string certificate_file = "tls.crt";  // keys of the Secret
  std::string key_file = "tls.key";
};
template <class Visitor, SameBut<ListenerCertificate> S>
void visit_fields(Visitor& visit, S& certificate) {
  auto& [secret_ref, dns_names, certificate_file, key_file] = certificate;
  visit("secretRef", secret_ref), visit("dnsNames", dns_names);
  visit("certificateFile", certificate_file), visit("keyFile", key_file);
}

struct Oauth {
  std::string issuer;
  std::string jwks_url;
  std::vector<std::string> audiences;  // "*": any
  std::string username_claim = "sub";
};
template <class Visitor, SameBut<Oauth> S>
void visit_fields(Visitor& visit, S& oauth) {
  auto& [issuer, jwks_url, audiences, username_claim] = oauth;
  visit("issuer", issuer), visit("jwksURL", jwks_url), visit("audiences", audiences);
  visit("usernameClaim", username_claim);
}

struct ListenerAuthentication {
  std::string type;
  std::optional<SecretRef> ca_secret_ref;
  std::optional<Oauth> oauth{};
};
template <class Visitor, SameBut<ListenerAuthentication> S>
void visit_fields(Visitor& visit, S& authentication) {
  auto& [type, ca_secret_ref, oauth] = authentication;
  visit("type", type), visit("caSecretRef", ca_secret_ref), visit("oauth", oauth);
}

struct Authorization {
  bool enabled = false;
  std::vector<std::string> super_users;
  bool allow_if_no_acl = false;
};
template <class Visitor, SameBut<Authorization> S>
void visit_fields(Visitor& visit, S& authorization) {
  auto& [enabled, super_users, allow_if_no_acl] = authorization;
  visit("enabled", enabled), visit("superUsers", super_users), visit("allowIfNoAcl", allow_if_no_acl);
}

struct Certificates {
  int32_t authority_days = 1825;
  int32_t days = 365;
  int32_t overlap_seconds = 604'800;
};
template <class Visitor, SameBut<Certificates> S>
void visit_fields(Visitor& visit, S& certificates) {
  auto& [authority_days, days, overlap_seconds] = certificates;
  visit("authorityDays", authority_days), visit("days", days), visit("overlapSeconds", overlap_seconds);
}

// The entry with this type; null if there is none.
template <class Entry>
const Entry* find_type(const std::vector<Entry>& entries, std::string_view type) {
  for (const Entry& entry : entries) {
    if (entry.type == type) return &entry;
  }
  return nullptr;
}

}  // namespace millrace::api
