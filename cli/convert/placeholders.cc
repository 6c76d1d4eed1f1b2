#include "cli/convert/placeholders.h"

#include <utility>

#include "broker/base/strings.h"
#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

constexpr std::string_view kSecretProvider = "io.strimzi.kafka.KubernetesSecretConfigProvider";
constexpr std::string_view kDirectoryProvider = "org.apache.kafka.common.config.provider.DirectoryConfigProvider";
constexpr std::string_view kFileProvider = "org.apache.kafka.common.config.provider.FileConfigProvider";
constexpr std::string_view kVariableProvider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider";
constexpr std::string_view kFormerVariableProvider = "io.strimzi.kafka.EnvVarConfigProvider";

Error inexact(const std::string& what) {
  return {Errc::invalid_argument,
          "its placeholder " + what +
              ". Give the value a key of its own in a Secret of spec.secrets, and write ${dir:/mnt/secrets/NAME:KEY}"};
}

}  // namespace

Placeholders::Placeholders(const Source* connect) : knows_providers_(connect != nullptr) {
  if (connect == nullptr) return;
  name_space_ = written_namespace(*connect);
  attachments_ = attachments_of(connect->object.json());
  providers_["strimzisecrets"] = kSecretProvider;
  providers_["strimzidir"] = kDirectoryProvider;
  providers_["strimzifile"] = kFileProvider;
  providers_["strimzienv"] = kVariableProvider;
  const std::string aliases = connect->object.text_at({"spec", "config", "config.providers"});
  for (const std::string_view one : split(aliases, ',')) {
    const std::string alias(trim(one));
    if (alias.empty()) continue;
    providers_[alias] = trim(connect->object.text_at({"spec", "config", "config.providers." + alias + ".class"}));
  }
}

bool Placeholders::rewrite(const std::string& property, Json& value, Notes& notes) {
  if (!value.is_string()) return true;
  std::string_view rest = value.get_ref<const std::string&>();
  std::string text;
  std::string advice;
  while (true) {
    const size_t begin = rest.find("${");
    const size_t end = rest.find('}', begin);
    if (end == std::string_view::npos) break;
    const std::string_view inside = rest.substr(begin + 2, end - begin - 2);
    std::string replacement(rest.substr(begin, end + 1 - begin));
    text += rest.substr(0, begin);
    rest.remove_prefix(end + 1);
    // Connectors have templates of their own, such as ${topic} and ${date:now}, which name no provider.
    const size_t first = inside.find(':');
    const auto provider = providers_.find(std::string(inside.substr(0, first)));
    if (first != std::string_view::npos && !knows_providers_) {
      advice = "its placeholder can be rewritten only if the KafkaConnect is in the input";
    } else if (first != std::string_view::npos && provider != providers_.end()) {
      const std::string_view target = inside.substr(first + 1);
      const size_t second = target.find(':');
      const Result<std::string> made =
          second == std::string_view::npos
              ? translate(provider->second, "", target)
              : translate(provider->second, target.substr(0, second), target.substr(second + 1));
      if (made) {
        replacement = *made;
      } else {
        advice = made.error().context;
      }
    }
    text += replacement;
  }
  value = text.append(rest);
  if (!advice.empty()) notes.lost("spec.config." + property, advice);
  return advice.empty();
}

Result<std::string> Placeholders::translate(std::string_view provider, std::string_view path, std::string_view key) {
  if (provider == kSecretProvider) return from_api(path, key);
  if (provider == kDirectoryProvider) return from_directory(path, key);
  if (provider == kVariableProvider || provider == kFormerVariableProvider) return from_variable(key);
  return inexact(provider == kFileProvider ? "reads one entry of a properties file"
                                           : "needs a config provider that the new workers lack");
}

Result<std::string> Placeholders::from_api(std::string_view path, std::string_view key) {
  if (const size_t slash = path.find('/'); slash != std::string_view::npos) {
    // A manifest without a namespace may have been in any, but Secrets of two namespaces must not become one.
    if (name_space_.empty()) name_space_ = path.substr(0, slash);
    if (name_space_ != path.substr(0, slash)) return inexact("reads a Secret of another namespace");
    path.remove_prefix(slash + 1);
  }
  return reference(std::string(path), key);
}

Result<std::string> Placeholders::from_directory(std::string_view path, std::string_view key) {
  for (const Json& mount : value_at(attachments_, "volumeMounts")) {
    if (trim_end(string_at(mount, "mountPath"), "/") != trim_end(path, "/")) continue;
    const Json& secret = mounted_secret(attachments_, mount);
    if (secret.is_null()) continue;
    const Json& items = value_at(secret, "items");
    if (items.empty()) return reference(string_at(secret, "secretName"), key);
    for (const Json& item : items) {
      if (string_at(item, "path") == key) return reference(string_at(secret, "secretName"), string_at(item, "key"));
    }
  }
  return inexact("reads a file that is not in the directory of a mounted Secret");
}

Result<std::string> Placeholders::from_variable(std::string_view name) {
  for (const Json& variable : value_at(attachments_, "env")) {
    const Json& source = value_at(variable, "valueFrom.secretKeyRef");
    if (string_at(variable, "name") != name || source.is_null()) continue;
    return reference(string_at(source, "name"), string_at(source, "key"));
  }
  return inexact("reads an environment variable that does not come from a Secret");
}

Result<std::string> Placeholders::reference(const std::string& secret, std::string_view key) {
  if (!is_object_name(secret) || key.empty() || key.find_first_of("*?[{}:/") != std::string_view::npos) {
    return inexact("does not name exactly one key of a Secret");
  }
  secrets_.insert(secret);
  return "${dir:/mnt/secrets/" + secret + ":" + std::string(key) + "}";
}

}  // namespace millrace::convert
