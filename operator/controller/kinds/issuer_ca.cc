#include "operator/controller/kinds/issuer_ca.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "broker/tls/authority.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"
#include "operator/desired/keys.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"

namespace millrace::controller {
namespace {

constexpr const char* kRequestMark = "millrace.dev/request";  // a hash of what was asked of whom
constexpr Timestamp kAnswerMs = 30'000, kRetryMs = 300'000;
constexpr size_t kIssuerWordsMax = 500;

kube::ObjectKey request_key_of(const api::KafkaCluster& cluster, const std::string& role) {
  return {"CertificateRequest", cluster.name_space, cluster.name + "-kafka-" + role + "-ca"};
}

Error not_yet() { return {Errc::would_block, "the request is under way"}; }

Error cannot_ask(const Error& error) {
  if (error.code == Errc::not_found) return {error.code, "cert-manager is not installed: " + error.context};
  if (error.code != Errc::permission_denied) return {Errc::timed_out, error.context};
  return {error.code,
          "the operator needs permissions for CertificateRequests, which the chart's value "
          "rbac.features.certManager grants: " +
              error.context};
}

std::string decoded_status(const kube::Object& request, std::string_view field) {
  return tls::from_base64(request.text_at({"status", field})).value_or("");
}

std::string words_of(const kube::Object& request, std::string_view condition) {
  return request.condition_text(condition, "message").substr(0, kIssuerWordsMax);
}

// The condition that ends a request without a certificate; "" if there is none.
std::string_view refusal_of(const kube::Object& request) {
  for (const char* const type : {"Denied", "InvalidRequest"}) {
    if (request.condition_text(type, "status") == "True") return type;
  }
  return request.condition_text("Ready", "reason") == "Failed" ? "Ready" : "";
}

Timestamp created_ms(const kube::Object& request) {
  return kube::time_of(request.text_at({"metadata", "creationTimestamp"})).value_or(0);
}

}  // namespace

IssuerCa::IssuerCa(kube::Client& kube, const api::KafkaCluster& cluster, const std::string& role, api::IssuerRef issuer,
                   Timestamp now_ms)
    : kube_(kube),
      cluster_(cluster),
      request_(request_key_of(cluster, role)),
      issuer_(std::move(issuer)),
      now_ms_(now_ms) {}

std::string IssuerCa::name() const {
  return issuer_.kind + (issuer_.group == api::IssuerRef().group ? "" : "." + issuer_.group) + " " + issuer_.name;
}

std::string IssuerCa::mark_for(const std::string& key) const {
  const std::string asked = key + name() + "\n" + std::to_string(cluster_.certificates.authority_days) + "\n" +
                            cluster_.object.annotation(desired::kRenewAuthorities);
  return to_hex(tls::digest(tls::Hash::sha256, asked)).substr(0, 16);
}

Status IssuerCa::remove(const kube::Object& request) {
  const Status removed = kube::unless_gone(kube_.remove(request_, request.uid()));
  return removed ? ok() : cannot_ask(removed.error());
}

Status IssuerCa::create_request(const tls::Application& application, const std::string& key) {
  TRY_ASSIGN(const std::string pem, tls::signing_request(application, key));
  const kube::Json spec{{"request", tls::to_base64(pem)},
                        {"isCA", true},
                        {"usages", {"digital signature", "cert sign", "crl sign"}},
                        {"duration", std::to_string(cluster_.certificates.authority_days * 24) + "h"},
                        {"issuerRef", {{"name", issuer_.name}, {"kind", issuer_.kind}, {"group", issuer_.group}}}};
  kube::Json request = desired::owned_object(cluster_, request_.kind, request_.name, spec);
  request["metadata"]["annotations"][kRequestMark] = mark_for(key);
  const Result<kube::Object> created = kube_.create(kube::Object(std::move(request)));
  return created ? ok() : cannot_ask(created.error());
}

Error IssuerCa::unanswered(const kube::Object& request) const {
  if (now_ms_ - created_ms(request) < kAnswerMs) return not_yet();
  std::string why = words_of(request, "Ready");
  if (why.empty()) {
    why = request.condition("Approved") == nullptr ? "nobody has approved it, or cert-manager is not running"
                                                   : "no controller has taken it up";
  }
  return {Errc::timed_out, "CertificateRequest " + request_.name + " has no answer: " + why};
}

Result<desired::Signer> IssuerCa::sign(const tls::Application& application, desired::Authority& authority) {
  // The key is stored first, so that no issuer certifies a key that a failed write would lose.
  if (!tls::is_key(authority.request_key)) {
    authority.request_key = tls::new_key();
    return not_yet();
  }
  const Result<kube::Object> request = kube_.get(request_);
  if (!request) {
    if (request.error().code != Errc::not_found) return cannot_ask(request.error());
    TRY(create_request(application, authority.request_key));
    return not_yet();
  }
  if (request->label(desired::kClusterLabel) != cluster_.name) {
    return Error{Errc::already_exists, "CertificateRequest " + request_.name + " has another owner"};
  }
  if (request->annotation(kRequestMark) != mark_for(authority.request_key)) {
    TRY(remove(*request));
    return not_yet();
  }
  const std::string_view refusal = refusal_of(*request);
  if (refusal.empty() && !request->is_ready()) return unanswered(*request);
  answered_ = *request;
  if (!refusal.empty()) {
    return Error{Errc::invalid_config, "CertificateRequest " + request_.name +
                                           (refusal == "Denied" ? " was denied: " : " has failed: ") +
                                           words_of(*request, refusal)};
  }
  const std::string certificates = decoded_status(*request, "certificate") + "\n" + decoded_status(*request, "ca");
  TRY_ASSIGN(const tls::KeyPair pair, tls::read_authority(authority.request_key, certificates));
  return desired::Signer::from(pair);
}

Status IssuerCa::decline(Timestamp pause_ms) {
  if (!answered_) return ok();
  const std::string_view refusal = refusal_of(*answered_);
  const std::string time = answered_->condition_text(refusal.empty() ? "Ready" : refusal, "lastTransitionTime");
  const Timestamp age_ms = now_ms_ - kube::time_of(time).value_or(created_ms(*answered_));
  // A refusal leaves no certificate in the company's records, so its pause is the shortest one.
  return age_ms < std::max(refusal.empty() ? pause_ms : 0, kRetryMs) ? ok() : remove(*answered_);
}

Status withdraw_request(kube::Client& kube, const api::KafkaCluster& cluster, const std::string& role) {
  const Result<kube::Object> request = kube.get(request_key_of(cluster, role));
  if (!request) return kube::unless_gone(request.error());
  if (request->label(desired::kClusterLabel) != cluster.name) return ok();
  return kube::unless_gone(kube.remove(request->key(), request->uid()));
}

}  // namespace millrace::controller
