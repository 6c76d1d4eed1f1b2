#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "operator/desired/keys.h"
#include "operator/desired/names.h"
#include "operator/desired/secret.h"
#include "operator/kube/client.h"

// Errors: those of kube::Client.
namespace millrace::controller {

inline Result<std::optional<kube::Object>> find_secret(kube::Client& kube, const std::string& name_space,
                                                       const std::string& name) {
  Result<kube::Object> secret = kube.get({"Secret", name_space, name});
  if (secret) return std::optional(*std::move(secret));
  if (secret.error().code == Errc::not_found) return std::optional<kube::Object>();
  return secret.error();
}

// A missing Secret is empty.
inline Result<desired::SecretData> read_secret(kube::Client& kube, const std::string& name_space,
                                               const std::string& name) {
  TRY_ASSIGN(const std::optional<kube::Object> secret, find_secret(kube, name_space, name));
  return secret ? desired::data_of(*secret) : desired::SecretData();
}

// The keys with which the operator calls the brokers.
inline Result<tls::Material> read_operator_keys(kube::Client& kube, const kube::ObjectKey& cluster) {
  TRY_ASSIGN(const desired::SecretData keys,
             read_secret(kube, cluster.name_space, desired::keys_secret_name(cluster.name)));
  return desired::material_of(keys);
}

bool is_secret_current(const kube::Object& wanted, const kube::Object& stored);

// Makes the Secret as `wanted`, without other keys and without other owners among Millrace's resources. Writes nothing
// if it already matches. `stored` is the Secret as it was read. Fails with conflict if the Secret has changed since, as
// after a restore.
Result<kube::Object> write_secret(kube::Client& kube, const kube::Object& wanted,
                                  const std::optional<kube::Object>& stored);

}  // namespace millrace::controller
