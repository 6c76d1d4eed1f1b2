#include "operator/connect/workers/credentials.h"

#include <algorithm>
#include <set>
#include <vector>

#include "broker/base/strings.h"
#include "operator/connect/workers/blueprint.h"

namespace millrace::kafka_connect {
namespace {

std::string framed(const api::Config& values) {
  std::string text;
  for (const auto& [key, value] : values)
    text.append(key).append("=").append(std::to_string(value.size())).append(":").append(value);
  return text;
}

}  // namespace

std::string hash_of_secret(const RestKeys& keys, const desired::SecretData& secret) {
  return keys.keyed_hash(framed(secret));
}

std::string credentials_annotation(const Group& group, const WorkerLogin& login, const RestKeys& keys,
                                   const Secrets& secrets) {
  // A cluster that was created again has other topics than those that the workers have read.
  std::string all = keys.keyed_hash(keys.certificate + group.cluster->uid + login.bootstrap + login.service_account +
                                    framed(login.properties));
  for (const api::LocalRef& listed : group.connect.secrets) {
    all.append(" ").append(listed.name).append("=");
    if (secrets.contains(listed.name)) all += hash_of_secret(keys, secrets.at(listed.name));
  }
  return all;
}

std::map<std::string, std::string> secret_hashes_in(const std::string& annotation) {
  std::map<std::string, std::string> hashes;
  for (const std::string_view part : split(annotation, ' ')) {
    const std::vector<std::string_view> halves = split(part, '=');
    if (halves.size() == 2 && !halves[1].empty()) hashes.emplace(halves[0], halves[1]);
  }
  return hashes;
}

bool are_still_valid(const std::string& had, const std::string& present) {
  const std::vector<std::string_view> parts = split(present, ' ');
  const auto is_present = [&](std::string_view part) { return std::ranges::find(parts, part) != parts.end(); };
  // A Secret that is missing has no hash, and a restart would only take it from the worker.
  return std::ranges::all_of(split(had, ' '), [&](std::string_view part) {
    return is_present(part) || is_present(part.substr(0, part.find('=') + 1));
  });
}

std::optional<plan::Condition> fault_of_listed_secrets(const api::KafkaConnect& connect) {
  for (const api::LocalRef& listed : connect.secrets) {
    if (listed.name == workers_secret_name(connect))
      return stalled("InvalidSpec", "spec.secrets must not list the workers' own Secret " + listed.name);
  }
  return std::nullopt;
}

std::optional<plan::Condition> missing_listed_secret(const api::KafkaConnect& connect, const Secrets& secrets) {
  for (const api::LocalRef& listed : connect.secrets) {
    if (!secrets.contains(listed.name))
      return waiting("SecretNotFound", "spec.secrets lists a Secret that does not exist: " + listed.name);
  }
  return std::nullopt;
}

std::string secret_lost_for_rollback(const WorkersRecord& record, const Secrets& secrets) {
  const std::set<std::string> still_used = record.wanted->used_secrets();
  for (const std::string& name : record.good->used_secrets()) {
    if (!secrets.contains(name) && !still_used.contains(name)) return name;
  }
  return "";
}

}  // namespace millrace::kafka_connect
