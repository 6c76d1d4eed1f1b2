#include "operator/kube/http/access.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "broker/base/strings.h"
#include "broker/tls/base64.h"
#include "operator/api/yaml_json.h"
#include "operator/kube/http/url.h"

namespace millrace::kube::http {

using kube::Json;

namespace {

constexpr const char* kAccountPath = "/var/run/secrets/kubernetes.io/serviceaccount";

Error wrong(const std::string& where, const std::string& what) {
  return Error{Errc::invalid_config, where + ": " + what};
}

// The member of an object as text, also if YAML takes it for a number, like the name 123. "" if there is none.
std::string word(const Json& object, const std::string& name) {
  const Json& value = value_at(object, {name});
  if (value.is_null() || value.is_structured()) return {};
  return value.is_string() ? value.get<std::string>() : value.dump();
}

// A cluster, user or context of a kubeconfig. File names in it are relative to the kubeconfig `file`.
struct Entry {
  Json value;
  std::string file;
  std::string words;  // "user admin in /home/ada/.kube/config"

  std::string text(const std::string& name) const { return word(value, name); }
  bool flag(const std::string& name) const { return value_at(value, {name}) == true; }
  std::string path(const std::string& name) const {
    const std::string given = text(name);
    return given.empty() || given.front() == '/' ? given : io::join_path(io::parent_path(file), given);
  }
};

class Kubeconfig {
 public:
  static Result<Kubeconfig> read(io::FileSystem& fs, const std::vector<std::string>& paths) {
    Kubeconfig result(fs);
    Error missing{Errc::not_found, "no kubeconfig file"};
    for (const std::string& path : paths) {
      const Result<std::string> text = io::read_small_file(fs, path);
      if (!text) {  // like kubectl, skip missing files as long as one exists
        if (text.error().code != Errc::not_found) return text.error();
        missing = text.error();
        continue;
      }
      TRY_ASSIGN(const std::vector<api::YamlDocument> documents, api::read_yaml(path, *text));
      if (documents.size() > 1) return Error{Errc::malformed, path + ": a kubeconfig must be a single YAML document"};
      result.files_.emplace_back(path, documents.empty() ? kube::Object() : documents[0].object);
    }
    if (result.files_.empty()) return missing;
    return result;
  }

  std::string current_context() const {
    for (const auto& [path, object] : files_) {
      if (std::string name = word(object.json(), "current-context"); !name.empty()) return name;
    }
    return {};
  }

  // A list has the form [{name: …, cluster: {…}}]; here `list` is "clusters" and `kind` is "cluster".
  Result<Entry> find(const std::string& list, const std::string& kind, const std::string& name) const {
    for (const auto& [path, object] : files_) {
      for (const Json& one : object.at({list})) {
        if (word(one, "name") != name) continue;
        std::string words = kind;
        words.append(" ").append(name).append(" in ").append(path);
        const Json value = one.value(kind, Json());
        const bool may_be_empty = kind == "user";  // its requests have no credentials
        if (!value.is_object() && !may_be_empty) return wrong(words, "the entry is empty");
        return Entry{value.is_object() ? value : Json::object(), path, std::move(words)};
      }
    }
    return wrong(file_names(), "there is no " + kind + " named '" + name + "'" + others(list));
  }

  // The files, for messages.
  std::string file_names() const {
    return join(files_, ", ", [](const auto& file) { return file.first; });
  }
  // "; there is: a, b" with the names in a list, or "".
  std::string others(const std::string& list) const {
    std::string names;
    for (const auto& [path, object] : files_) {
      for (const Json& one : object.at({list})) {
        names.append(names.empty() ? "" : ", ").append(word(one, "name"));
      }
    }
    return names.empty() ? names : "; there is: " + names;
  }

  // The entry contains either NAME-data in base64, or the name of a file in NAME. Sets `path` to the file, if any.
  Result<std::string> content(const Entry& entry, const std::string& name, std::string& path) const {
    if (const std::string data = entry.text(name + "-data"); !data.empty()) {
      const std::optional<std::string> decoded = tls::from_base64(data);
      if (!decoded) return wrong(entry.words, name + "-data is not base64");
      return *decoded;
    }
    path = entry.path(name);
    if (path.empty()) return std::string();
    Result<std::string> read = io::read_small_file(fs_, path);
    return read ? read : Error{read.error().code, entry.words + ": " + name + ": " + read.error().context};
  }

 private:
  explicit Kubeconfig(io::FileSystem& fs) : fs_(fs) {}

  io::FileSystem& fs_;
  std::vector<std::pair<std::string, kube::Object>> files_;
};

// Reads https://HOST[:PORT][/PATH].
Status read_server(const std::string& where, std::string_view text, Access& access) {
  constexpr uint16_t kHttpsPort = 443, kHttpPort = 80;
  if (!text.starts_with("https://") && !text.starts_with("http://")) {
    return wrong(where, "server must be a URL with https:// or http://");
  }
  TRY_ASSIGN(const Url url, read_url(where + ": server", text));
  access.is_tls = url.scheme == "https";
  access.host = url.host;
  access.port = url.port != 0 ? url.port : access.is_tls ? kHttpsPort : kHttpPort;
  access.path = url.path;
  return ok();
}

std::vector<std::string> texts(const Json& list) {
  std::vector<std::string> result;
  if (!list.is_array()) return result;
  for (const Json& one : list) result.push_back(one.is_string() ? one.get<std::string>() : "");
  return result;
}

Result<ExecPlugin> read_exec(const Entry& user) {
  const Json& given = user.value["exec"];
  if (!value_at(given, {"command"}).is_string()) {
    return wrong(user.words, "exec has no command");
  }
  ExecPlugin plugin{.argv = {given["command"].get<std::string>()},
                    .env = {},
                    .api_version = word(given, "apiVersion"),
                    .install_hint = word(given, "installHint")};
  if (plugin.api_version.empty()) plugin.api_version = "client.authentication.k8s.io/v1";
  if (const std::string mode = word(given, "interactiveMode"); mode == "Never" || mode == "Always") {
    plugin.input = mode == "Never" ? ExecPlugin::Input::never : ExecPlugin::Input::always;
  } else if (!mode.empty() && mode != "IfAvailable") {
    return wrong(user.words, "exec has interactiveMode " + mode + "; use Never, IfAvailable or Always");
  }
  if (plugin.argv[0].find('/') != std::string::npos && plugin.argv[0].front() != '/') {
    plugin.argv[0] = io::join_path(io::parent_path(user.file), plugin.argv[0]);
  }
  for (std::string& one : texts(given.value("args", Json()))) plugin.argv.push_back(std::move(one));
  if (const Json& variables = value_at(given, {"env"}); variables.is_array()) {
    for (const Json& one : variables) plugin.env[word(one, "name")] = word(one, "value");
  }
  return plugin;
}

Status read_impersonation(const Entry& user, Impersonation& as) {
  as.user = user.text("as");
  as.uid = user.text("as-uid");
  as.groups = texts(user.value.value("as-groups", Json()));
  if (const Json extra = user.value.value("as-user-extra", Json()); extra.is_object()) {
    for (const auto& [name, values] : extra.items()) as.extra[name] = texts(values);
  }
  const bool is_alone = as.user.empty() && !(as.uid.empty() && as.groups.empty() && as.extra.empty());
  return is_alone ? Status(wrong(user.words, "as-uid, as-groups and as-user-extra need a user in as")) : ok();
}

Status read_user(const Kubeconfig& config, const Entry& user, Access& access) {
  access.user_words = user.words;
  TRY(read_impersonation(user, access.as));
  if (!access.is_tls) {  // As in kubectl, credentials never travel in clear text.
    for (const char* name : {"token", "tokenFile", "username", "exec", "auth-provider"}) {
      access.has_unsent_credentials |= user.value.contains(name);
    }
    return ok();
  }
  TRY_ASSIGN(access.certificate_pem, config.content(user, "client-certificate", access.certificate_file));
  TRY_ASSIGN(access.key_pem, config.content(user, "client-key", access.key_file));
  if (access.certificate_pem.empty() != access.key_pem.empty()) {
    return wrong(user.words, "client-certificate and client-key must be set together");
  }
  access.token_file = user.path("tokenFile");
  access.token = user.text("token");
  access.user_name = user.text("username");
  access.password = user.text("password");
  if (user.value.contains("exec") && !user.value["exec"].is_null()) {
    TRY_ASSIGN(access.exec, read_exec(user));
  }
  if (const Json& provider = value_at(user.value, {"auth-provider"}); !provider.is_null()) {
    if (access.exec) return wrong(user.words, "exec and auth-provider cannot be combined");
    if (const std::string name = word(provider, "name"); name != "oidc") {
      return wrong(user.words, "the auth-provider '" + name + "' is not supported; as in kubectl, use oidc or exec");
    }
    access.oidc = OidcLogin{.id_token = word(value_at(provider, {"config"}), "id-token")};
  }
  return ok();
}

// ExecCredential's spec.cluster.
std::string cluster_info(const Entry& cluster, const std::string& ca_pem) {
  Json info{{"server", cluster.text("server")}};
  for (const char* name : {"tls-server-name", "proxy-url"}) {
    if (std::string value = cluster.text(name); !value.empty()) info[name] = std::move(value);
  }
  if (cluster.flag("insecure-skip-tls-verify")) info["insecure-skip-tls-verify"] = true;
  if (!ca_pem.empty()) info["certificate-authority-data"] = tls::to_base64(ca_pem);
  for (const Json& one : cluster.value.value("extensions", Json::array())) {
    const bool is_for_plugins = word(one, "name") == "client.authentication.k8s.io/exec";
    if (is_for_plugins) info["config"] = one.value("extension", Json());
  }
  return info.dump();
}

}  // namespace

Result<Access> read_kubeconfig(io::FileSystem& fs, const std::vector<std::string>& paths, const std::string& context) {
  TRY_ASSIGN(const Kubeconfig config, Kubeconfig::read(fs, paths));
  const std::string name = context.empty() ? config.current_context() : context;
  if (name.empty()) {
    return wrong(config.file_names(), "no current-context is set; name a context" + config.others("contexts"));
  }
  TRY_ASSIGN(const Entry chosen, config.find("contexts", "context", name));
  TRY_ASSIGN(const Entry cluster, config.find("clusters", "cluster", chosen.text("cluster")));
  Access access;
  access.cluster_words = cluster.words;
  TRY(read_server(cluster.words, cluster.text("server"), access));
  TRY_ASSIGN(access.ca_pem, config.content(cluster, "certificate-authority", access.ca_file));
  access.is_verified = !cluster.flag("insecure-skip-tls-verify");
  access.server_name = cluster.text("tls-server-name");
  if (const std::string proxy = cluster.text("proxy-url"); !proxy.empty()) {
    TRY_ASSIGN(access.proxy, read_proxy(cluster.words + ": proxy-url", proxy));
  }
  if (const std::string user = chosen.text("user"); !user.empty()) {
    TRY_ASSIGN(const Entry entry, config.find("users", "user", user));
    TRY(read_user(config, entry, access));
    if (access.oidc) {
      access.oidc->kubeconfig_paths = paths;
      access.oidc->context = name;
    }
    if (access.exec && word(entry.value["exec"], "provideClusterInfo") == "true") {
      access.exec->cluster = cluster_info(cluster, access.ca_pem);
    }
  }
  if (std::string given = chosen.text("namespace"); !given.empty()) access.name_space = std::move(given);
  return access;
}

std::vector<std::string> kubeconfig_paths(const Environment& environment) {
  std::vector<std::string> result;
  const std::string named = environment("KUBECONFIG");
  for (const std::string_view path : split(named, ':')) {
    if (!path.empty()) result.emplace_back(path);
  }
  if (result.empty()) result.push_back(io::join_path(environment("HOME"), ".kube/config"));
  return result;
}

Result<Access> in_cluster_access(io::FileSystem& fs, const Environment& environment) {
  const std::string host = environment("KUBERNETES_SERVICE_HOST");
  const std::string port = environment("KUBERNETES_SERVICE_PORT");
  if (host.empty() || port.empty()) {
    return Error{Errc::not_found, "this process does not run in a pod (KUBERNETES_SERVICE_HOST is not set)"};
  }
  Access access;
  TRY(read_server("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT",
                  "https://" + (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + port, access));
  access.ca_file = io::join_path(kAccountPath, "ca.crt");
  TRY_ASSIGN(access.ca_pem, io::read_small_file(fs, access.ca_file));
  access.token_file = io::join_path(kAccountPath, "token");
  TRY_ASSIGN(access.name_space, io::read_small_file(fs, io::join_path(kAccountPath, "namespace")));
  return access;
}

}  // namespace millrace::kube::http
