#include "operator/desired/user_secret.h"

#include <nlohmann/json.hpp>

#include "operator/desired/metadata.h"
#include "operator/desired/security.h"

namespace millrace::desired {
namespace {

using kube::Json;

constexpr const char* kJavaPackage = "org.apache.kafka.common.security.";

std::string escaped(std::string_view text, std::string_view special) {
  std::string result;
  for (const char each : text) {
    if (special.find(each) != std::string_view::npos) result += '\\';
    result += each == '\n' ? 'n' : each;
  }
  return result;
}

std::string bootstrap_in_status(const api::KafkaCluster& cluster, const api::ListenerSpec& listener) {
  for (const Json& one : cluster.object.json().value("/status/listeners"_json_pointer, Json::array())) {
    if (one.value("name", "") == listener.name) return one.value("bootstrapServers", "");
  }
  return {};
}

// In the names of Java's client.
SecretData client_properties(const api::KafkaUser& user, const Entrance& entrance, const UserCredentials& credentials,
                             const std::string& authority) {
  SecretData properties{{"security.protocol", security_protocol(*entrance.listener)}};
  if (!authority.empty())
    properties.insert({{"ssl.truststore.type", "PEM"}, {"ssl.truststore.certificates", authority}});
  if (entrance.login->type == api::kByPassword) {
    properties["sasl.mechanism"] = "SCRAM-SHA-512";
    properties["sasl.jaas.config"] = std::string(kJavaPackage) + "scram.ScramLoginModule required username=\"" +
                                     user.username + "\" password=\"" + escaped(credentials.password, "\\\"") + "\";";
  } else if (entrance.login->type == api::kByServiceAccount) {
    properties["sasl.mechanism"] = "OAUTHBEARER";
    properties["sasl.jaas.config"] = std::string(kJavaPackage) + "oauthbearer.OAuthBearerLoginModule required;";
    properties["sasl.login.callback.handler.class"] =
        std::string(kJavaPackage) + "oauthbearer.OAuthBearerLoginCallbackHandler";
    properties["sasl.oauthbearer.token.endpoint.url"] = std::string("file://") + kClientTokenFile;
  } else {
    properties["security.protocol"] = "SSL";
    if (credentials.certificate.key.empty()) return properties;
    properties["ssl.keystore.type"] = "PEM";
    properties["ssl.keystore.key"] = credentials.certificate.key;
    properties["ssl.keystore.certificate.chain"] = credentials.certificate.chain;
  }
  return properties;
}

}  // namespace

Entrance entrance_of(const api::KafkaUser& user, const api::KafkaCluster& cluster) {
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (!user.listener.empty() && user.listener != listener.name) continue;
    for (const api::UserAuthentication& login : user.authentication) {
      if (api::find_type(listener.authentication, login.type) != nullptr) return {&listener, &login};
    }
  }
  return {};
}

SecretData user_data(const api::KafkaUser& user, const api::KafkaCluster& cluster, const UserCredentials& credentials,
                     const std::string& authority) {
  SecretData data{{"username", user.username},
                  {"password", credentials.password},
                  {"user.key", credentials.certificate.key},
                  {"user.crt", credentials.certificate.chain},
                  {kFormerCertificates, credentials.certificate.former}};
  if (const Entrance entrance = entrance_of(user, cluster); entrance.listener != nullptr) {
    data["ca.crt"] = entrance.listener->tls ? authority : "";
    SecretData properties = client_properties(user, entrance, credentials, data["ca.crt"]);
    properties["bootstrap.servers"] = bootstrap_in_status(cluster, *entrance.listener);
    for (const char* name : {"bootstrap.servers", "security.protocol", "sasl.mechanism", "sasl.jaas.config"}) {
      data[name] = properties.get(name);
    }
    for (const auto& [name, value] : properties) {
      data["client.properties"].append(name).append("=").append(escaped(value, "\\\n")).append("\n");
    }
  }
  std::erase_if(data, [](const auto& one) { return one.second.empty(); });
  return data;
}

kube::Object user_secret(const api::KafkaUser& user, const SecretData& data, const UserSecretMarks& marks) {
  kube::Labels labels = credential_labels(user.cluster);
  labels["app.kubernetes.io/managed-by"] = "millrace-operator";
  const kube::Labels annotations{{std::string(kSecretOf), user.name},
                                 {std::string(kRotate), marks.rotation},
                                 {std::string(kReplaced), marks.replaced}};
  Json metadata{
      {"name", user.secret_name}, {"namespace", user.name_space}, {"labels", labels}, {"annotations", annotations}};
  if (marks.is_owned) {
    metadata["ownerReferences"] = owner_references("KafkaUser", user);
    metadata["ownerReferences"][0].erase("blockOwnerDeletion");
  }
  return secret(std::move(metadata), data);
}

}  // namespace millrace::desired
