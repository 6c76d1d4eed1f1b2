#include "operator/connect/connectors/placeholders.h"

#include <algorithm>

#include "broker/base/printable.h"
#include "broker/base/strings.h"

namespace millrace::kafka_connect {
namespace {

constexpr std::string_view kPlaceholderStart = "${dir:/mnt/secrets/";

// Connectors have templates of their own, such as ${topic} and ${file:name}.
bool names_a_provider(const std::vector<std::string_view>& parts) {
  const std::string_view name = parts.front();
  if (name == "dir" || name == "env") return parts.size() > 1;
  return parts.size() > 2 && (name == "file" || name == "directory" || name == "secrets" || name == "configmaps");
}

// `text` lacks the closing brace.
std::optional<plan::Condition> check_placeholder(std::string_view text, const api::KafkaConnect& connect,
                                                 const Secrets& secrets) {
  const std::vector<std::string_view> parts = split(text.substr(2), ':');
  if (!names_a_provider(parts)) return std::nullopt;
  if (!text.starts_with(kPlaceholderStart) || parts.size() != 3) {
    return stalled("InvalidSpec",
                   "has a placeholder that the workers cannot resolve: write ${dir:/mnt/secrets/NAME:KEY}");
  }
  const std::string name(trim_end(split(text.substr(kPlaceholderStart.size()), ':').front(), "/"));
  const std::string uses = "uses Secret " + name;
  if (std::ranges::none_of(connect.secrets, [&](const api::LocalRef& one) { return one.name == name; })) {
    return stalled("SecretNotListed", uses + ": add it to spec.secrets of KafkaConnect " + connect.name);
  }
  const auto secret = secrets.find(name);
  if (secret == secrets.end()) return waiting("SecretNotFound", uses + ", which does not exist");
  const std::string key(parts.back());
  if (!secret->second.contains(key)) return stalled("SecretKeyNotFound", uses + ", which has no key " + key);
  return std::nullopt;
}

}  // namespace

std::optional<plan::Condition> check_placeholders(const api::Config& config, const api::KafkaConnect& connect,
                                                  const Secrets& secrets) {
  for (const auto& [name, value] : config) {
    if (name.find("config.providers") != std::string::npos) {
      return stalled(
          "InvalidSpec",
          "property " + printable(name) +
              " is not allowed, because a connector's own config providers could read more than the listed Secrets");
    }
    for (size_t at = value.find("${"); at != std::string::npos;) {
      const size_t end = value.find('}', at);
      if (end == std::string::npos) break;
      if (auto found = check_placeholder(std::string_view(value).substr(at, end - at), connect, secrets)) {
        found->message = printable("property " + name + " " + found->message);
        return found;
      }
      at = value.find("${", end);
    }
  }
  return std::nullopt;
}

bool uses_secret(const api::Config& config, const std::string& secret) {
  const std::string start = std::string(kPlaceholderStart) + secret;
  return std::ranges::any_of(config, [&](const auto& one) {
    return one.second.find(start + ":") != std::string::npos || one.second.find(start + "/") != std::string::npos;
  });
}

bool may_name_topics_by_secrets(const api::Config& config) {
  for (const auto& [name, value] : config) {
    if (value.find("${dir:") == std::string::npos) continue;
    bool is_for_login = false;
    for (const char* const ending : {"password", "user", "username", "secret", "token", "key", "url", "uri", "host",
                                     "hostname", "port", "dbname", "jaas.config"}) {
      is_for_login = is_for_login || name.ends_with(ending);
    }
    if (!is_for_login) return true;
  }
  return false;
}

api::Config with_local_placeholders(api::Config config) {
  for (auto& [name, value] : config) {
    std::string local;
    size_t from = 0;
    for (size_t at = 0; (at = value.find(kPlaceholderStart, from)) != std::string::npos;
         from = at + kPlaceholderStart.size()) {
      local.append(value, from, at - from).append("${dir:/proc/self/cwd/mnt/secrets/");
    }
    value = local.append(value, from);
  }
  return config;
}

}  // namespace millrace::kafka_connect
