#include "operator/desired/object_storage.h"

#include <array>
#include <nlohmann/json.hpp>

#include "broker/metadata/config/tiering_config.h"
#include "broker/objects/objects_config.h"
#include "broker/objects/settings.h"
#include "operator/desired/pod_parts.h"
#include "operator/desired/recovery.h"

namespace millrace::desired {
namespace {

constexpr const char* kBucketCaPath = "/etc/millrace-s3-ca";
constexpr const char* kBucketCredentialsPath = "/etc/millrace-s3";

Result<ConfigValues> bucket_properties(const api::ObjectStorage& storage) {
  const api::StorageCredentials& credentials = storage.credentials;
  const bool has_secret = credentials.type == api::kFromSecret;
  const std::array<std::pair<const ConfigKey*, std::string>, 10> all{
      {{&objects::kEnable, "true"},
       {&objects::kBucket, storage.bucket},
       {&objects::kPrefix, storage.prefix},
       {&objects::kEndpoint, storage.endpoint},
       {&objects::kRegion, storage.region},
       {&objects::kAddressing, storage.addressing},
       {&objects::kCaLocation, storage.ca_secret_ref ? std::string(kBucketCaPath) + "/ca.crt" : ""},
       {&objects::kCredentials, has_secret ? "files" : credentials.type},
       {&objects::kCredentialsLocation, has_secret ? kBucketCredentialsPath : ""},
       {&objects::kStsEndpoint, credentials.sts_endpoint}}};
  ConfigValues values;
  for (const auto& [key, value] : all) {
    if (value.empty()) continue;
    TRY_ASSIGN(values[std::string(key->name)], normalize_config(*key, value));
  }
  return values;
}

// The Secret is optional, so that brokers start and serve without it. They then report the missing files.
kube::Json secret_volume(const char* name, const api::SecretRef& secret) {
  return {{"name", name}, {"secret", {{"secretName", secret.name}, {"optional", true}}}};
}

// It has the audience that the IAM roles of IRSA expect, so the pod needs no mutating webhook.
kube::Json identity_volume() {
  return kube::Json::parse(R"({"name": "millrace-s3", "projected": {"sources": [
    {"serviceAccountToken": {"path": "token", "audience": "sts.amazonaws.com", "expirationSeconds": 3600}}]}})");
}

}  // namespace

std::string object_storage_fault(const api::ObjectStorage& storage) {
  const Result<ConfigValues> values = bucket_properties(storage);
  if (!values) return "spec.objectStorage: " + values.error().context;
  const auto settings = objects::read_settings(*values);
  if (settings) return "";
  const std::string& why = settings.error().context;
  const size_t name_end = why.find(' ');
  const std::string name = why.substr(0, name_end);
  const std::string field =
      name == objects::kStsEndpoint.name ? "credentials.stsEndpoint" : name.substr(name.rfind('.') + 1);
  return "spec.objectStorage." + field + why.substr(name_end);
}

bool is_object_storage_property(std::string_view name) {
  return name != objects::kCheckIntervalMs.name && find_config_key(objects::kObjectsConfig, name) != nullptr;
}

// These settings are arguments, not lines of the ConfigMap: a broker that restarts in an older pod lacks the files.
void add_object_storage(const api::KafkaCluster& cluster, kube::Json& pod) {
  if (!cluster.object_storage) return;
  const api::ObjectStorage& storage = *cluster.object_storage;
  for (const auto& [name, value] : bucket_properties(storage).value_or({})) set_property(name, literal(value), pod);
  for (const auto& [name, value] : backup_properties(cluster)) set_property(name, value, pod);
  const std::string tier_new_topics(metadata::kTierNewTopics.name);
  if (!cluster.config.contains(tier_new_topics)) set_property(tier_new_topics, "true", pod);
  if (storage.ca_secret_ref) mount(secret_volume("millrace-s3-ca", *storage.ca_secret_ref), kBucketCaPath, pod);
  const api::StorageCredentials& credentials = storage.credentials;
  if (credentials.secret_ref) mount(secret_volume("millrace-s3", *credentials.secret_ref), kBucketCredentialsPath, pod);
  if (credentials.type != api::kFromWebIdentity) return;
  mount(identity_volume(), kBucketCredentialsPath, pod);
  kube::Json& variables = pod["spec"]["containers"][0]["env"];
  variables.push_back({{"name", "AWS_ROLE_ARN"}, {"value", literal(credentials.role_arn)}});
  variables.push_back(
      {{"name", "AWS_WEB_IDENTITY_TOKEN_FILE"}, {"value", std::string(kBucketCredentialsPath) + "/token"}});
}

}  // namespace millrace::desired
