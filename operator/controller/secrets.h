#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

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

// Applies `wanted`, and removes the other keys of `present`. An apply alone would keep the keys of another field
// manager, such as a program that has restored the Secret. So the first apply takes those over, with empty values.
inline Result<kube::Object> write_secret(kube::Client& kube, const kube::Object& wanted,
                                         const desired::SecretData& present) {
  kube::Json emptied = wanted.json();
  for (const auto& [key, value] : present) emptied["data"].emplace(key, "");
  if (emptied != wanted.json()) TRY(kube.apply(kube::Object(std::move(emptied)), kube::kFieldManager));
  return kube.apply(wanted, kube::kFieldManager);
}

}  // namespace millrace::controller
