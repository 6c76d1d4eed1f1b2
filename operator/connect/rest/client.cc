#include "operator/connect/rest/client.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "broker/http/client.h"

namespace millrace::kafka_connect {
namespace {

using kube::Json;
using kube::text_at;
using kube::value_at;

Error unexpected_response() { return {Errc::malformed, "the response is not one of Kafka Connect"}; }

Error error_of(int status, std::string_view body) {
  const Result<Json> parsed = parse_response(body);
  std::string message = parsed ? text_at(*parsed, {"message"}) : "";
  // A worker that is still starting answers 404 to everything, but not in JSON.
  if (message.empty()) return {Errc::io, "the worker has answered with the HTTP status " + std::to_string(status)};
  if (status == 400) return {Errc::invalid_argument, std::move(message)};
  if (status == 404) return {Errc::not_found, std::move(message)};
  return {status == 409 ? Errc::conflict : Errc::io, std::move(message)};
}

Result<Json> read_json(const Rest& rest, const char* path) {
  TRY_ASSIGN(const std::string body, rest({.method = "GET", .path = path, .timeout = kReadTime}));
  return parse_response(body);
}

Instance instance_in(const Json& status) {
  Instance instance{
      .state = "UNKNOWN", .worker_id = text_at(status, {"worker_id"}), .trace = text_at(status, {"trace"})};
  const std::string given = text_at(status, {"state"});
  for (const char* const state : {"UNASSIGNED", "RUNNING", "PAUSED", "STOPPED", "FAILED", "RESTARTING"}) {
    if (given == state) instance.state = state;
  }
  instance.id = static_cast<int32_t>(kube::number_at(status, {"id"}));
  return instance;
}

Result<Connector> connector_in(const Json& entry) {
  const Json& status = value_at(entry, {"status"});
  const Json& info = value_at(entry, {"info"});
  const Json& config = value_at(info, {"config"});
  if (!config.is_object() || !value_at(status, {"tasks"}).is_array()) return unexpected_response();
  Connector connector;
  connector.type = text_at(status, {"type"});
  if (connector.type != "source" && connector.type != "sink") connector.type = "unknown";
  for (const auto& [name, value] : config.items()) {
    connector.config[name] = value.is_string() ? value.get<std::string>() : value.dump();
  }
  connector.instance = instance_in(value_at(status, {"connector"}));
  // The status lacks tasks that have never started, and can keep those that were removed while their worker was dead.
  std::map<int32_t, Instance> reported;
  for (const Json& one : value_at(status, {"tasks"})) {
    Instance task = instance_in(one);
    reported[task.id] = std::move(task);
  }
  const Json& configured = value_at(info, {"tasks"});
  const auto count = static_cast<int32_t>(configured.is_array() ? configured.size() : reported.size());
  for (int32_t id = 0; id < count; ++id) {
    connector.tasks.push_back(std::move(reported.try_emplace(id, Instance{id, "UNASSIGNED", ""}).first->second));
  }
  return connector;
}

}  // namespace

Rest rest_at(const std::string& address, http::TlsContext tls, const http::StopSignal* stop) {
  const std::string origin = (tls ? "https://" : "http://") + address;
  return rest_over(origin, [tls = std::move(tls), stop](const http::Request& request, Duration timeout) {
    http::Options options{.silence_timeout = timeout, .request_timeout = timeout, .role = "the worker at "};
    if (tls) options.tls = http::always(tls);
    return http::Client(std::move(options), stop).send(request);
  });
}

Rest rest_over(const std::string& origin, Send send) {
  return [origin, send = std::move(send)](const RestRequest& given) -> Result<std::string> {
    TRY_ASSIGN(Url url, parse_url(origin));
    url.target = given.path;
    const http::Request request{.method = given.method,
                                .url = std::move(url),
                                .headers = {{"Accept", "application/json"}, {"Content-Type", "application/json"}},
                                .body = http::body_of(given.body),
                                .response_bytes_max = kResponseBytesMax};
    TRY_ASSIGN(const http::Response response, send(request, given.timeout));
    std::string body(as_text(response.body.view()));
    if (response.status / 100 != 2) return error_of(response.status, body);
    return body;
  };
}

std::string connector_path(const std::string& name) { return "/connectors/" + percent_encoded(name); }

Result<Json> parse_response(std::string_view body) {
  constexpr int kDepthMax = 32;
  constexpr int kValuesMax = 200'000;
  int depth = 0;
  int values = 0;
  bool is_in_string = false;
  for (size_t at = 0; at < body.size(); ++at) {
    const char c = body[at];
    if (c == '\\') ++at;
    if (c == '"') is_in_string = !is_in_string;
    if (is_in_string) continue;
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (c == '{' || c == '[' || c == ',') ++values;
    if (depth > kDepthMax) return unexpected_response();
    if (values > kValuesMax) return Error{Errc::message_too_large, "the response has more than 200,000 values"};
  }
  Json parsed = Json::parse(body, nullptr, false);
  if (parsed.is_discarded()) return unexpected_response();
  return parsed;
}

Result<Connectors> read_connectors(const Rest& rest) {
  TRY_ASSIGN(const Json all, read_json(rest, "/connectors?expand=status&expand=info"));
  if (!all.is_object()) return unexpected_response();
  Connectors connectors;
  for (const auto& [name, entry] : all.items()) {
    if (entry.contains("info") && entry["info"].is_null()) continue;  // deleted during the request
    TRY_ASSIGN(connectors[name], connector_in(entry));
  }
  return connectors;
}

Result<std::vector<api::ConnectorPlugin>> read_plugins(const Rest& rest, bool all) {
  TRY_ASSIGN(const Json listed,
             read_json(rest, all ? "/connector-plugins?connectorsOnly=false" : "/connector-plugins"));
  if (!listed.is_array()) return unexpected_response();
  std::vector<api::ConnectorPlugin> plugins;
  for (const Json& one : listed) {
    plugins.push_back({text_at(one, {"class"}), text_at(one, {"type"}), text_at(one, {"version"})});
  }
  std::sort(plugins.begin(), plugins.end(), [](const api::ConnectorPlugin& a, const api::ConnectorPlugin& b) {
    return std::tie(a.class_name, a.version, a.type) < std::tie(b.class_name, b.version, b.type);
  });
  return plugins;
}

Result<std::string> read_version(const Rest& rest) {
  TRY_ASSIGN(const Json server, read_json(rest, "/"));
  std::string version = text_at(server, {"version"});
  if (version.empty() || version.size() > 64 || !is_alphanumeric(version, "-._+")) return unexpected_response();
  return version;
}

}  // namespace millrace::kafka_connect
