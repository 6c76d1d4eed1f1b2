#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

constexpr std::string_view kNoRestService = "only the operator reaches the REST API; use millrace connector";

constexpr std::array kWorkerTemplateRules{
    Rule{"pod.volumes", Fate::elsewhere},
    Rule{"pod.templatedVolumes", Fate::lost, "volumes for single workers are not supported"},
    Rule{"connectContainer.env", Fate::elsewhere},
    Rule{"connectContainer.volumeMounts", Fate::elsewhere},
    Rule{"connectContainer.securityContext", Fate::elsewhere},
    Rule{"apiService", Fate::lost, kNoRestService},
    Rule{"headlessService", Fate::lost, kNoRestService},
    Rule{"podDisruptionBudget", Fate::lost, "drained nodes always take away one worker at a time"},
    Rule{"serviceAccount", Fate::lost, "annotate the ServiceAccount of the workers yourself"},
    Rule{"deployment", Fate::unneeded},
    Rule{"buildPod", Fate::unneeded},
    Rule{"buildContainer", Fate::unneeded},
    Rule{"buildConfig", Fate::unneeded},
    Rule{"buildServiceAccount", Fate::unneeded},
};

// A template's volume would be merged with the operator's volume of the same name.
Json renamed(Json volume_or_mount) {
  volume_or_mount["name"] = "own-" + string_at(volume_or_mount, "name");
  return volume_or_mount;
}

}  // namespace

Json attachments_of(const Json& connect) {
  Json result;
  result["volumes"] = value_at(connect, "spec.template.pod.volumes");
  result["volumeMounts"] = value_at(connect, "spec.template.connectContainer.volumeMounts");
  result["env"] = value_at(connect, "spec.externalConfiguration.env");
  for (const Json& variable : value_at(connect, "spec.template.connectContainer.env"))
    result["env"].push_back(variable);
  for (Json volume : value_at(connect, "spec.externalConfiguration.volumes")) {
    // Strimzi allows names here that Kubernetes does not.
    const std::string path = "/opt/kafka/external-configuration/" + string_at(volume, "name");
    volume["name"] = "external-configuration-" + std::to_string(result["volumes"].size());
    result["volumeMounts"].push_back(Json{{"name", volume["name"]}, {"mountPath", path}});
    result["volumes"].push_back(std::move(volume));
  }
  return result;
}

const Json& mounted_secret(const Json& attachments, const Json& mount) {
  static const Json none;
  if (mount.contains("subPath") || mount.contains("subPathExpr")) return none;
  for (const Json& volume : value_at(attachments, "volumes")) {
    if (value_at(volume, "name") == value_at(mount, "name")) return value_at(volume, "secret");
  }
  return none;
}

void add_worker_template(const Json& connect, Json& spec, std::set<std::string>& secrets, Notes& notes) {
  apply_template_rules(kWorkerTemplateRules, value_at(connect, "spec.template"), "spec.template", spec, notes);
  const Json attachments = attachments_of(connect);
  std::set<std::string> volumes;
  for (const Json& volume : attachments["volumes"]) {
    volumes.insert(string_at(volume, "name"));
    spec["template"]["pod"]["spec"]["volumes"].push_back(renamed(volume));
  }
  Json container;
  for (const Json& mount : attachments["volumeMounts"]) {
    const std::string path = std::string(trim_end(string_at(mount, "mountPath"), "/")) + "/";
    const std::string at = "spec.template.connectContainer.volumeMounts." + string_at(mount, "name");
    const Json& secret = mounted_secret(attachments, mount);
    if (path == "/mnt/secrets/" + string_at(secret, "secretName") + "/" && !secret.contains("items")) {
      secrets.insert(string_at(secret, "secretName"));
    } else if (path == "/mnt/" || path.starts_with("/mnt/secrets/")) {
      notes.lost(at,
                 "the operator mounts spec.secrets in /mnt/secrets. If a connector opens these files itself, mount "
                 "them elsewhere");
    } else if (!volumes.contains(string_at(mount, "name"))) {
      notes.lost(at, "its volume is not in spec.template.pod.volumes");
    } else {
      container["volumeMounts"].push_back(renamed(mount));
    }
  }
  for (const Json& variable : attachments["env"]) {
    const std::string name = string_at(variable, "name");
    if (name.starts_with("STRIMZI_") || (name.starts_with("KAFKA_") && name.ends_with("_OPTS")) ||
        name == "CLASSPATH") {
      notes.lost("environment variable " + name,
                 "the workers run no start scripts of Kafka or Strimzi; use spec.jvmOptions or spec.plugins");
    } else {
      container["env"].push_back(variable);
    }
  }
  if (!volumes.empty() || container.contains("env")) {
    notes.lost("spec.template",
               "the pods keep their volumes and environment variables. The Secrets, ConfigMaps and claims that these "
               "name must exist in the new KafkaConnect's namespace");
  }
  const Json& security = value_at(connect, "spec.template.connectContainer.securityContext");
  if (!security.is_null()) container["securityContext"] = security;
  if (container.is_null()) return;
  container["name"] = "connect";
  spec["template"]["pod"]["spec"]["containers"].push_back(std::move(container));
}

}  // namespace millrace::convert
