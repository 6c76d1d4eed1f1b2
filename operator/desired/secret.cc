#include "operator/desired/secret.h"

#include <nlohmann/json.hpp>

#include "broker/tls/base64.h"

namespace millrace::desired {

using kube::Json;

SecretData data_of(const kube::Object& secret) {
  SecretData data;
  const Json encoded = secret.json().value("data", Json::object());
  for (const auto& [key, value] : encoded.items()) {
    if (value.is_string() && !value.get_ref<const std::string&>().empty())
      data[key] = tls::from_base64(value.get<std::string>()).value_or("");
  }
  return data;
}

kube::Object secret(Json metadata, const SecretData& data) {
  Json made{{"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", std::move(metadata)}, {"data", Json::object()}};
  for (const auto& [key, value] : data) {
    if (!value.empty()) made["data"][key] = tls::to_base64(value);
  }
  return kube::Object(std::move(made));
}

}  // namespace millrace::desired
