#include "operator/local/pod_command.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"

namespace millrace::local {

using kube::Json;
using kube::number_at;
using kube::Object;
using kube::text_at;
using kube::value_at;

namespace {

constexpr int64_t kGraceSecondsDefault = 30;
constexpr int64_t kSecondsMax = 3600;
// A local process answers at once or hangs. A longer timeout would delay the care for other processes.
constexpr int64_t kProbeSecondsMax = 1;

const Json& container(const Object& pod) {
  static const Json nothing;
  const Json& all = pod.at({"spec", "containers"});
  return all.is_array() && !all.empty() ? all[0] : nothing;
}

std::string port_variable(std::string_view name) {
  std::string result = "PORT_";
  for (const char c : name) {
    result += c == '-' ? '_' : to_upper(c);
  }
  return result;
}

std::string field(const Object& pod, std::string_view path) {
  constexpr std::string_view kLabels = "metadata.labels['";
  if (path == "metadata.name") return pod.name();
  if (path == "metadata.namespace") return pod.name_space();
  if (path.starts_with(kLabels) && path.ends_with("']")) {
    return pod.label(path.substr(kLabels.size(), path.size() - kLabels.size() - 2));
  }
  return "";
}

using Variables = std::vector<std::pair<std::string, std::string>>;

// Like Kubernetes, replaces $(NAME) by the variable's value and $$ by $, and keeps unknown names.
std::string expand(std::string_view given, const Variables& variables) {
  std::string result;
  for (size_t i = 0; i < given.size(); ++i) {
    const std::string_view rest = given.substr(i);
    const size_t end = rest.starts_with("$(") ? rest.find(')') : std::string_view::npos;
    const std::string_view name = end == std::string_view::npos ? "" : rest.substr(2, end - 2);
    const auto found =
        std::find_if(variables.rbegin(), variables.rend(), [&](const auto& one) { return one.first == name; });
    if (!name.empty() && found != variables.rend()) {
      result += found->second;
      i += end;
    } else {
      result += given[i];
      if (rest.starts_with("$$")) ++i;
    }
  }
  return result;
}

bool is_path_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '/' || c == '.' || c == '_' || c == '-';
}

bool is_label_character(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-'; }

// The name of the port that has this number in the pod's template.
std::string name_of_port(const kube::Object& pod, uint16_t number) {
  for (const auto& [name, port] : wanted_ports(pod)) {
    if (port == number) return name;
  }
  return "";
}

}  // namespace

// Replaces all paths in one pass. A second pass could take a directory of this machine for a path in the pod.
std::string replace_paths(const std::string& given, const std::vector<Mount>& mounts) {
  std::string result;
  for (size_t at = 0; at < given.size();) {
    const Mount* longest = nullptr;
    const bool begins = at == 0 || !is_path_character(given[at - 1]);
    for (const Mount& mount : mounts) {
      const size_t end = at + mount.path.size();
      const bool matches = begins && !mount.path.empty() && given.compare(at, mount.path.size(), mount.path) == 0 &&
                           (end == given.size() || given[end] == '/' || !is_path_character(given[end]));
      if (matches && (longest == nullptr || mount.path.size() > longest->path.size())) longest = &mount;
    }
    if (longest == nullptr) {
      result += given[at++];
    } else {
      result += longest->directory;
      at += longest->path.size();
    }
  }
  return result;
}

Ports wanted_ports(const Object& pod) {
  Ports result;
  for (const Json& port : value_at(container(pod), {"ports"})) {
    const int64_t wanted = number_at(port, {"containerPort"}, 0);
    if (wanted > 0 && wanted <= UINT16_MAX) result[text_at(port, {"name"})] = static_cast<uint16_t>(wanted);
  }
  return result;
}

uint16_t preferred_port(const Object& pod, uint16_t wanted) {
  const uint32_t ordinal = leading_number<uint32_t>(pod.label("apps.kubernetes.io/pod-index")).value_or(0);
  const uint64_t preferred = wanted + uint64_t{ordinal} * kPortStride;
  return ordinal == 0 || preferred <= kPreferredPortMax ? static_cast<uint16_t>(preferred) : wanted;
}

Ports given_ports(const Object& pod) { return parse_ports(pod.annotation(kPortsAnnotation)); }

std::string ports_text(const Ports& ports) { return Json(ports).dump(); }

Ports parse_ports(std::string_view given) {
  Ports result;
  const Json all = Json::parse(given, nullptr, /*allow_exceptions=*/false);
  if (!all.is_object()) return result;
  for (const auto& [name, port] : all.items()) {
    if (port.is_number_unsigned() && port.get<uint64_t>() <= UINT16_MAX) result[name] = port.get<uint16_t>();
  }
  return result;
}

Result<std::vector<Volume>> volumes_of(const Object& pod) {
  std::vector<Volume> result;
  for (const Json& given : pod.at({"spec", "volumes"})) {
    Volume volume{.name = text_at(given, {"name"}), .source = Volume::Source::empty, .object = "", .mount_path = ""};
    if (given.contains("configMap")) {
      volume.source = Volume::Source::config_map;
      volume.object = text_at(given, {"configMap", "name"});
    } else if (given.contains("secret")) {
      const Json& secret = given["secret"];
      volume.source = Volume::Source::secret;
      volume.object = text_at(secret, {"secretName"});
      volume.is_optional = value_at(secret, {"optional"}) == true;
      for (const Json& item : value_at(secret, {"items"}))
        volume.items[text_at(item, {"path"})] = text_at(item, {"key"});
    } else if (given.contains("persistentVolumeClaim")) {
      volume.source = Volume::Source::claim;
      volume.object = text_at(given, {"persistentVolumeClaim", "claimName"});
    } else if (!given.contains("emptyDir")) {
      return Error{Errc::invalid_argument,
                   "volume " + volume.name +
                       ": the local backend supports only configMap, secret, persistentVolumeClaim and emptyDir"};
    }
    for (const Json& mount : value_at(container(pod), {"volumeMounts"})) {
      if (text_at(mount, {"name"}) == volume.name) volume.mount_path = text_at(mount, {"mountPath"});
    }
    result.push_back(std::move(volume));
  }
  return result;
}

Variables environment_of(const Object& pod, const Ports& ports) {
  Variables local{{"LISTEN_HOST", std::string(kLocalHost)}, {"ADVERTISED_HOST", std::string(kLocalHost)}};
  for (const auto& [name, port] : ports) local.emplace_back(port_variable(name), std::to_string(port));
  Variables result = local;
  for (const Json& given : value_at(container(pod), {"env"})) {
    const std::string name = text_at(given, {"name"});
    const auto ours = std::find_if(local.begin(), local.end(), [&](const auto& one) { return one.first == name; });
    if (ours != local.end()) continue;
    const Json& from = value_at(given, {"valueFrom", "fieldRef"});
    result.emplace_back(
        name, from.is_object() ? field(pod, text_at(from, {"fieldPath"})) : expand(text_at(given, {"value"}), result));
  }
  return result;
}

Result<std::vector<std::string>> arguments_of(const Object& pod, const Variables& environment,
                                              const std::vector<Mount>& mounts) {
  std::vector<std::string> result;
  for (const char* part : {"command", "args"}) {
    for (const Json& word : value_at(container(pod), {part})) {
      if (!word.is_string()) continue;
      result.push_back(replace_paths(expand(word.get<std::string>(), environment), mounts));
    }
    if (result.empty()) return Error{Errc::invalid_argument, pod.key().to_string() + ": its container has no command"};
  }
  return result;
}

Probe readiness_of(const Object& pod, const Ports& ports) {
  const Json& probe = value_at(container(pod), {"readinessProbe"});
  const Json& get = value_at(probe, {"httpGet"});
  Probe result;
  if (!get.is_object()) return result;
  const Json& port = value_at(get, {"port"});
  if (port.is_string()) {
    const auto found = ports.find(port.get<std::string>());
    result.port = found == ports.end() ? uint16_t{0} : found->second;
  }
  result.path = text_at(get, {"path"});
  result.period = std::chrono::seconds(std::clamp<int64_t>(number_at(probe, {"periodSeconds"}, 10), 1, kSecondsMax));
  result.timeout =
      std::chrono::seconds(std::clamp<int64_t>(number_at(probe, {"timeoutSeconds"}, 1), 1, kProbeSecondsMax));
  result.failures_max = std::max<int64_t>(number_at(probe, {"failureThreshold"}, 3), 1);
  return result;
}

std::chrono::seconds grace_of(const Object& pod) {
  const int64_t given = pod.number_at({"spec", "terminationGracePeriodSeconds"}, kGraceSecondsDefault);
  return std::chrono::seconds(std::clamp<int64_t>(given, 0, kSecondsMax));
}

Result<std::string> with_local_addresses(std::string_view text, const kube::Object& pod, const PortsOf& ports_of) {
  const std::string service = pod.text_at({"spec", "subdomain"});
  if (service.empty()) return std::string(text);
  const std::string domain = "." + service + "." + pod.name_space() + ".svc:";
  std::string result;
  size_t done = 0;  // bytes of `text` that `result` covers
  for (size_t at = text.find(domain); at != std::string_view::npos; at = text.find(domain, at + 1)) {
    size_t begin = at;
    while (begin > done && is_label_character(text[begin - 1])) --begin;
    std::string_view rest = text.substr(at + domain.size());
    const std::optional<uint16_t> number = take_number<uint16_t>(rest);
    const std::string port = number ? name_of_port(pod, *number) : std::string();
    if (begin == at || port.empty()) continue;
    const std::string name(text.substr(begin, at - begin));
    const std::optional<Ports> ports = ports_of({"Pod", pod.name_space(), name});
    if (!ports || !ports->contains(port)) {
      return Error{Errc::not_found, "the address of pod " + name + " is not known yet"};
    }
    result.append(text.substr(done, begin - done)).append(kLocalHost).append(":");
    result.append(std::to_string(ports->at(port)));
    done = text.size() - rest.size();
  }
  return result.append(text.substr(done));
}

}  // namespace millrace::local
