#pragma once

#include <optional>
#include <string>

#include "operator/api/kafka_cluster.h"
#include "operator/desired/ca_source.h"
#include "operator/kube/client.h"

namespace millrace::controller {

// An issuer of cert-manager. It gets a CertificateRequest for a key that never leaves the cluster's own Secret. A
// cluster has at most one request for each of its authorities, and repeats one that gave no usable authority after a
// pause. A usable answer stays until the caller has stored it and calls withdraw_request(). `role` is
// desired::kOfBrokers or desired::kOfClients.
class IssuerCa final : public desired::CaSource {
 public:
  IssuerCa(kube::Client& kube, const api::KafkaCluster& cluster, const std::string& role, api::IssuerRef issuer,
           Timestamp now_ms);

  std::string name() const override;
  Result<desired::Signer> sign(const tls::Application& application, desired::Authority& authority) override;
  Status decline(Timestamp pause_ms) override;

 private:
  Status create_request(const tls::Application& application, const std::string& key);
  std::string mark_for(const std::string& key) const;
  Error unanswered(const kube::Object& request) const;
  Status remove(const kube::Object& request);

  kube::Client& kube_;
  const api::KafkaCluster& cluster_;
  const kube::ObjectKey request_;
  const api::IssuerRef issuer_;
  const Timestamp now_ms_;
  std::optional<kube::Object> answered_;  // the request whose certificate or refusal sign() has returned
};

// Deletes the request for this authority, if the cluster has one. Errors: those of kube::Client.
Status withdraw_request(kube::Client& kube, const api::KafkaCluster& cluster, const std::string& role);

}  // namespace millrace::controller
