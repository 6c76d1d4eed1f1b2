#include "operator/kube/http/api_client.h"

#include <nlohmann/json.hpp>

#include "broker/base/url.h"
#include "broker/http/connection.h"
#include "operator/kube/http/answers.h"
#include "operator/kube/http/api_watch.h"
#include "operator/kube/http/port_frames.h"

namespace millrace::kube::http {

namespace {

Result<const kube::Kind*> kind_of(std::string_view name) {
  const kube::Kind* const kind = kube::find_kind(name);
  if (kind == nullptr) return Error{Errc::invalid_argument, "unknown kind " + std::string(name)};
  return kind;
}

Result<std::string> object_path(const ObjectKey& key) {
  TRY_ASSIGN(const kube::Kind* const kind, kind_of(key.kind));
  return path_of(*kind, key.name_space, key.name);
}

}  // namespace

ApiClient::ApiClient(ApiClientOptions options)
    : credentials_(options.access, *options.fs, *options.clock, std::move(options.run_plugin)),
      lease_http_(options.access, credentials_, *options.clock, std::chrono::seconds(4)),
      http_(std::move(options.access), credentials_, *options.clock) {}

Result<Object> ApiClient::exchange(const HttpRequest& request, const std::string& about) {
  (request.method == "GET" ? metrics_.reads : metrics_.writes).add();
  const Result<HttpAnswer> answer =
      (request.target.starts_with("/apis/coordination.k8s.io/") ? lease_http_ : http_).call(request);
  if (!answer || answer->status == 429 || answer->status >= 500) metrics_.failures.add();
  if (!answer) return answer.error();
  return object_of(*answer, about);
}

Result<Object> ApiClient::get(const ObjectKey& key) {
  TRY_ASSIGN(const std::string at, object_path(key));
  return exchange({.method = "GET", .target = at, .body = ""}, key.to_string());
}

Result<std::string> ApiClient::read_from_pod(const ObjectKey& pod, uint16_t port, const std::string& path) {
  TRY_ASSIGN(const std::string at, object_path(pod));
  const std::string target = at + ":" + std::to_string(port) + "/proxy" + path;
  TRY_ASSIGN(HttpAnswer answer, http_.call({.method = "GET", .target = target, .body = ""}));
  if (answer.status >= 300) return object_of(answer, path + " of " + pod.to_string()).error();
  return std::move(answer.body);
}

Result<std::unique_ptr<RawConnection>> ApiClient::forward_port(const ObjectKey& pod, uint16_t port, int cancel) {
  TRY_ASSIGN(const std::string at, object_path(pod));
  const std::string target = at + "/portforward?ports=" + std::to_string(port);
  TRY_ASSIGN(Http::Upgrade upgrade, http_.open_web_socket(target, kPortProtocol, cancel));
  if (upgrade.connection) return std::move(upgrade.connection);
  std::string about = "port forwarding to " + pod.to_string();
  if (upgrade.answer.status < 300)
    return Error{Errc::io, about + ": the server or a proxy does not support WebSockets"};
  if (upgrade.answer.status == 403) about += ", which needs permission to get and create pods/portforward";
  return object_of(upgrade.answer, about).error();
}

Result<ApiClient::Listed> ApiClient::list_pages(const kube::Kind& kind, const std::string& target, int page_objects,
                                                const Visitor& instead_of_keeping) {
  Listed result;
  std::string next;
  do {
    const std::string page =
        target + "&limit=" + std::to_string(page_objects) + (next.empty() ? "" : "&continue=" + next);
    TRY_ASSIGN(const Object list,
               exchange({.method = "GET", .target = page, .body = ""}, "list of " + std::string(kind.plural)));
    for (Json item : list.at({"items"})) {
      // Items of a list have no kind and apiVersion of their own.
      item["kind"] = std::string(kind.name);
      item["apiVersion"] = std::string(kind.api_version);
      result.objects.push_back(trimmed(std::move(item)));
    }
    if (instead_of_keeping) {
      for (const Object& object : std::exchange(result.objects, {})) instead_of_keeping(object);
    }
    result.resource_version = list.resource_version();
    next = percent_encoded(list.text_at({"metadata", "continue"}));
  } while (!next.empty());
  return result;
}

Result<ApiClient::Listed> ApiClient::list_all(const kube::Kind& kind, std::string_view name_space,
                                              const std::string& query) {
  const std::string target = path_of(kind, name_space, "") + "?" + query;
  Result<Listed> listed = list_pages(kind, target, kPageObjects);
  // The server forgets a continue token after some minutes. A list without pages needs none.
  if (!listed && listed.error().code == Errc::offset_out_of_range) listed = list_pages(kind, target, 0);
  return listed;
}

Result<std::vector<Object>> ApiClient::list(std::string_view kind, std::string_view name_space,
                                            const kube::Labels& selector) {
  TRY_ASSIGN(const kube::Kind* const known, kind_of(kind));
  TRY_ASSIGN(Listed listed, list_all(*known, name_space, "labelSelector=" + selector_text(selector)));
  return std::move(listed.objects);
}

Status ApiClient::for_each(std::string_view kind, std::string_view name_space, const Visitor& visit) {
  const int page_objects = kind == "Node" ? 50 : 500;  // A node's status lists its images, so it is large.
  TRY_ASSIGN(const kube::Kind* const known, kind_of(kind));
  TRY(list_pages(*known, path_of(*known, name_space, "") + "?labelSelector=", page_objects, visit));
  return ok();
}

Result<std::vector<Object>> ApiClient::events_about(const ObjectKey& key) {
  TRY_ASSIGN(const kube::Kind* const events, kind_of("Event"));
  const std::string query =
      "fieldSelector=" + selector_text({{"regarding.kind", key.kind}, {"regarding.name", key.name}});
  TRY_ASSIGN(Listed listed, list_all(*events, key.name_space, query));
  return std::move(listed.objects);
}

Result<Object> ApiClient::create(const Object& object) {
  TRY_ASSIGN(const kube::Kind* const kind, kind_of(object.kind()));
  return exchange({.method = "POST", .target = path_of(*kind, object.name_space(), ""), .body = object.to_text()},
                  object.key().to_string());
}

Result<Object> ApiClient::update(const Object& object) {
  TRY_ASSIGN(const std::string at, object_path(object.key()));
  return exchange({.method = "PUT", .target = at, .body = object.to_text()}, object.key().to_string());
}

Result<Object> ApiClient::update_status(const Object& object) {
  TRY_ASSIGN(const std::string at, object_path(object.key()));
  return exchange({.method = "PUT", .target = at + "/status", .body = object.to_text()},
                  "status of " + object.key().to_string());
}

Status ApiClient::scale(const Object& object, int32_t replicas) {
  TRY_ASSIGN(const std::string at, object_path(object.key()));
  const Json scale{{"metadata", {{"resourceVersion", object.resource_version()}}}, {"spec", {{"replicas", replicas}}}};
  TRY(exchange({.method = "PATCH",
                .target = at + "/scale",
                .body = scale.dump(),
                .content_type = "application/merge-patch+json"},
               "scale of " + object.key().to_string()));
  return ok();
}

Result<Object> ApiClient::apply(const Object& object, std::string_view manager) {
  TRY_ASSIGN(const std::string at, object_path(object.key()));
  return exchange({.method = "PATCH",
                   .target = at + "?force=true&fieldManager=" + percent_encoded(manager),
                   .body = object.to_text(),
                   .content_type = "application/apply-patch+yaml"},
                  object.key().to_string());
}

Status ApiClient::remove_with(const ObjectKey& key, const kube::Removal& how) {
  TRY_ASSIGN(const std::string at, object_path(key));
  Json options{{"apiVersion", "v1"},
               {"kind", "DeleteOptions"},
               {"propagationPolicy", how.keeps_owned ? "Orphan" : "Background"}};
  if (how.is_urgent) options["gracePeriodSeconds"] = 1;
  if (!how.uid.empty()) options["preconditions"]["uid"] = std::string(how.uid);
  if (!how.version.empty()) options["preconditions"]["resourceVersion"] = std::string(how.version);
  TRY(exchange({.method = "DELETE", .target = at, .body = options.dump()}, key.to_string()));
  return ok();
}

Status ApiClient::evict(const ObjectKey& pod, std::string_view uid) {
  TRY_ASSIGN(const std::string at, object_path(pod));
  Json eviction{{"apiVersion", "policy/v1"},
                {"kind", "Eviction"},
                {"metadata", {{"name", pod.name}, {"namespace", pod.name_space}}}};
  if (!uid.empty()) eviction["deleteOptions"] = {{"preconditions", {{"uid", std::string(uid)}}}};
  TRY(exchange({.method = "POST", .target = at + "/eviction", .body = eviction.dump()},
               "eviction of " + pod.to_string()));
  return ok();
}

Result<bool> ApiClient::has_group(std::string_view group) {
  const Result<Object> found = exchange({.method = "GET", .target = "/apis/" + percent_encoded(group), .body = ""},
                                        "API group " + std::string(group));
  if (!found && found.error().code != Errc::not_found) return found.error();
  return found.has_value();
}

Result<std::unique_ptr<kube::Watch>> ApiClient::watch(const kube::WatchScope& scope,
                                                      std::function<void(const kube::WatchEvent&)> handler) {
  TRY_ASSIGN(const kube::Kind* const known, kind_of(scope.kind));
  const std::string query = "labelSelector=" + percent_encoded(scope.label);  // the name alone selects every value
  const std::string target = path_of(*known, scope.name_space, "") + "?" + query;
  std::vector<std::string> objects;
  const auto list_by = [&](int page_objects) {
    objects.clear();
    return list_pages(*known, target, page_objects, [&](const Object& one) { objects.push_back(one.json().dump()); });
  };
  Result<Listed> listed = list_by(kPageObjects);
  if (!listed && listed.error().code == Errc::offset_out_of_range) listed = list_by(0);  // as in list_all()
  TRY(listed);
  return std::unique_ptr<kube::Watch>(
      std::make_unique<ApiWatch>(http_, metrics_,
                                 ApiWatch::Begin{.kind = known,
                                                 .target = target,
                                                 .objects = std::move(objects),
                                                 .resource_version = std::move(listed->resource_version)},
                                 std::move(handler)));
}

}  // namespace millrace::kube::http
