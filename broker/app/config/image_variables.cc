#include "broker/app/config/image_variables.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "broker/base/config_table.h"
#include "broker/base/strings.h"
#include "broker/base/text_file.h"
#include "broker/security/jaas.h"

namespace millrace::app {
namespace {

constexpr std::string_view kSecrets = "/etc/kafka/secrets";
constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_", kBitnamiVolume = "/bitnami/kafka";
constexpr const char* kJaasVariable = "KAFKA_SASL_JAAS_CONFIG";

std::string jaas_text(std::string_view text) {
  std::string quoted = "\"";
  for (const char each : text) quoted.append(each == '"' || each == '\\' ? "\\" : "").append(1, each);
  return quoted + "\"";
}

// Bitnami's lists are separated by commas, semicolons or blanks.
std::vector<std::string> bitnami_list(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](char each) { return each == ';' || each == ' '; }, ',');
  std::vector<std::string> items = split_list(text);
  std::erase(items, "");
  return items;
}

class Translation {
 public:
  Translation(io::FileSystem& fs, Variables& variables) : fs_(fs), variables_(variables) {}

  std::vector<std::string> run() {
    const bool is_bitnami = rename_bitnami_properties();
    if (is_bitnami) add("CLUSTER_ID", take("KAFKA_KRAFT_CLUSTER_ID"));
    if (is_bitnami) add("CLUSTER_ID", take("KAFKA_CLUSTER_ID"));
    for (const std::string store : {"KAFKA_SSL_KEYSTORE", "KAFKA_SSL_TRUSTSTORE"}) {
      if (const std::string name = take(store + "_FILENAME"); !name.empty())
        add(store + "_LOCATION", io::join_path(kSecrets, name));
      read_password(store);
    }
    read_password("KAFKA_SSL_KEY");
    read_jaas_file();
    take_bitnami_users();
    if (is_bitnami) take_bitnami_files();
    return std::move(warnings_);
  }

 private:
  std::string get(const std::string& name) const {
    const auto found = variables_.find(name);
    return found == variables_.end() ? std::string() : std::string(variable_content(found->second));
  }
  std::string take(const std::string& name) {
    std::string value = get(name);
    variables_.erase(name);
    return value;
  }
  // The quotes keep those of the value, and its blanks.
  void add(const std::string& name, const std::string& value) {
    if (!value.empty() && get(name).empty()) variables_[name] = "'" + value + "'";
  }
  bool exists(const std::string& path) const { return fs_.exists(path).value_or(false); }

  bool rename_bitnami_properties() {
    bool has_any = false;
    for (const auto& [name, value] : Variables(variables_)) {
      if (!name.starts_with(kBitnamiPrefix)) continue;
      add("KAFKA_" + name.substr(kBitnamiPrefix.size()), take(name));
      has_any = true;
    }
    return has_any;
  }

  void read_password(const std::string& store) {
    const std::string name = take(store + "_CREDENTIALS");
    if (name.empty()) return;
    const Result<std::string> text = io::read_small_file(fs_, io::join_path(kSecrets, name));
    if (!text) return warnings_.push_back(store + "_CREDENTIALS: " + text.error().to_string());
    const std::string password = normalize_text(*text);
    add(store + "_PASSWORD", password.substr(0, password.find_last_not_of('\n') + 1));
  }

  std::string jaas_path() const {
    constexpr std::string_view kOption = "-Djava.security.auth.login.config=";
    const std::string options = get("KAFKA_OPTS");
    const size_t at = options.rfind(kOption);
    const size_t begin = at == std::string::npos ? at : options.find_first_not_of("=\"'", at + kOption.size());
    if (begin == std::string::npos) return {};
    const std::string path = options.substr(begin, options.find_first_of(" \t\r\n\"'", begin) - begin);
    constexpr std::string_view kScheme = "file:";
    return path.starts_with(kScheme) ? path.substr(kScheme.size()) : path;
  }

  // The section KafkaServer counts for all listeners, and NAME.KafkaServer for one.
  void read_jaas_file() {
    constexpr std::string_view kOfListener = ".KafkaServer";
    const std::string path = jaas_path();
    if (path.empty()) return;
    const Result<std::string> text = io::read_small_file(fs_, path);
    const auto entries = text ? security::parse_jaas_file(normalize_text(*text)) : text.error();
    if (!entries)
      return warnings_.push_back("the JAAS file " + path + " of KAFKA_OPTS: " + entries.error().to_string());
    variables_.erase("KAFKA_OPTS");  // it has an effect now
    for (const security::JaasFileEntry& entry : *entries) {
      if (entry.module != "PlainLoginModule") continue;
      if (entry.section == kOfListener.substr(1)) add(kJaasVariable, entry.text);
      if (!entry.section.ends_with(kOfListener)) continue;
      const std::string listener = entry.section.substr(0, entry.section.size() - kOfListener.size());
      if (has_listener(listener)) add(variable_of("listener.name." + listener + ".plain.sasl.jaas.config"), entry.text);
    }
  }
  bool has_listener(std::string_view name) const {
    const std::string prefix = to_upper(name) + "://";
    const std::vector<std::string> all = split_list(get("KAFKA_LISTENERS") + "," + get("KAFKA_ADVERTISED_LISTENERS"));
    return std::any_of(all.begin(), all.end(), [&](const std::string& one) { return one.starts_with(prefix); });
  }

  // That image has a default password. Here a user without a password does not exist.
  void take_bitnami_users() {
    std::vector<std::string> users = bitnami_list(take("KAFKA_CLIENT_USERS"));
    const std::vector<std::string> passwords = bitnami_list(take("KAFKA_CLIENT_PASSWORDS"));
    if (users.empty() && !passwords.empty()) users = {"user"};
    if (users.size() != passwords.size()) {
      warnings_.emplace_back(
          "KAFKA_CLIENT_PASSWORDS must have one password for each of KAFKA_CLIENT_USERS; both are ignored");
      return;
    }
    if (users.empty()) return;
    std::string plain = "org.apache.kafka.common.security.plain.PlainLoginModule required", scram;
    for (size_t i = 0; i < users.size(); ++i) {
      plain.append(" user_").append(users[i]).append("=").append(jaas_text(passwords[i]));
      scram.append(i == 0 ? "" : ",").append(users[i]).append("=").append(passwords[i]);
    }
    add(kJaasVariable, plain + ";");
    add("KAFKA_MILLRACE_SASL_SCRAM_INITIAL_USERS", scram);
    add("KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  }

  void take_bitnami_files() {
    const std::string volume(kBitnamiVolume);
    if (exists(volume) && get("KAFKA_LOG_DIR").empty()) add("KAFKA_LOG_DIRS", volume + "/data");
    for (const std::string& folder : {std::string("/opt/bitnami/kafka/config/certs/"), volume + "/config/certs/"}) {
      for (const char* kind : {"pem", "jks"}) {  // a file named *.jks is usually PKCS12
        add_file("KAFKA_SSL_KEYSTORE_LOCATION", folder + "kafka.keystore." + kind);
        add_file("KAFKA_SSL_TRUSTSTORE_LOCATION", folder + "kafka.truststore." + kind);
      }
      add_file("KAFKA_MILLRACE_SSL_KEY_LOCATION", folder + "kafka.keystore.key");
    }
    add("KAFKA_SSL_TRUSTSTORE_LOCATION", take("KAFKA_TLS_TRUSTSTORE_FILE"));
    const std::string password = take("KAFKA_CERTIFICATE_PASSWORD");
    for (const char* name : {"KAFKA_SSL_KEYSTORE_PASSWORD", "KAFKA_SSL_KEY_PASSWORD", "KAFKA_SSL_TRUSTSTORE_PASSWORD"})
      add(name, password);
    take("KAFKA_TLS_TYPE");  // the content of a file tells its format
    take_client_auth();
  }
  // That image demands certificates by default. As in Kafka, a listener with SASL obeys only a value of its own.
  void take_client_auth() {
    const std::string general = take("KAFKA_TLS_CLIENT_AUTH");
    for (const std::string& item : split_list(get("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP") + ",SSL:SSL")) {
      const std::string listener = item.substr(0, item.find(':'));
      if (!item.ends_with("SSL") || !has_listener(listener)) continue;
      add(variable_of("listener.name." + listener + ".ssl.client.auth"),
          take("KAFKA_TLS_" + listener + "_CLIENT_AUTH"));
      if (item.ends_with(":SSL")) add("KAFKA_SSL_CLIENT_AUTH", general.empty() ? "required" : general);
    }
  }
  void add_file(const std::string& name, const std::string& path) {
    if (exists(path)) add(name, path);
  }

  io::FileSystem& fs_;
  Variables& variables_;
  std::vector<std::string> warnings_;
};

}  // namespace

std::vector<std::string> translate_image_variables(io::FileSystem& fs, Variables& variables) {
  return Translation(fs, variables).run();
}

}  // namespace millrace::app
