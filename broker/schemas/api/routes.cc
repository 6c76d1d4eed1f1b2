#include "broker/schemas/api/routes.h"

#include <array>
#include <span>
#include <vector>

#include "broker/base/strings.h"
#include "broker/schemas/api/call.h"

namespace millrace::schemas {
namespace {

// In a path, S stands for a subject, V for a version, I for an ID and G for a GUID.
struct RouteRow {
  std::string_view method;
  std::array<std::string_view, 6> path;  // The first empty segment ends it.
  Handler* handler;
  Freshness freshness;
};

constexpr auto kRoutes = std::to_array<RouteRow>({
    {"GET", {"schemas", "ids", "I"}, get_schema, Freshness::by_id},
    {"GET", {"schemas", "guids", "G"}, get_schema, Freshness::by_id},
    {"GET", {"schemas", "ids", "I", "schema"}, get_schema_text, Freshness::by_id},
    {"GET", {"schemas", "ids", "I", "subjects"}, get_schema_subjects, Freshness::lasting},
    {"GET", {"schemas", "ids", "I", "versions"}, get_schema_versions, Freshness::lasting},
    {"GET", {"schemas", "guids", "G", "ids"}, get_schema_ids, Freshness::lasting},
    {"GET", {"schemas", "types"}, get_types, Freshness::none},
    {"GET", {"schemas"}, get_schemas, Freshness::current},
    {"GET", {"subjects"}, get_subjects, Freshness::current},
    {"POST", {"subjects", "S"}, look_up_version, Freshness::lasting},
    {"DELETE", {"subjects", "S"}, delete_subject, Freshness::change},
    {"GET", {"subjects", "S", "versions"}, get_versions, Freshness::current},
    {"GET", {"subjects", "S", "metadata"}, get_version_with_metadata, Freshness::current},
    {"POST", {"subjects", "S", "versions"}, register_version, Freshness::change},
    {"GET", {"subjects", "S", "versions", "V"}, get_version, Freshness::lasting},
    {"DELETE", {"subjects", "S", "versions", "V"}, delete_version, Freshness::change},
    {"GET", {"subjects", "S", "versions", "V", "schema"}, get_version_text, Freshness::lasting},
    {"GET", {"subjects", "S", "versions", "V", "referencedby"}, get_referrers, Freshness::current},
    {"POST", {"compatibility", "subjects", "S", "versions"}, check_compatibility, Freshness::current},
    {"POST", {"compatibility", "subjects", "S", "versions", "V"}, check_compatibility, Freshness::current},
    {"GET", {"config"}, get_config, Freshness::current},
    {"GET", {"config", "S"}, get_config, Freshness::current},
    {"PUT", {"config"}, put_config, Freshness::change},
    {"PUT", {"config", "S"}, put_config, Freshness::change},
    {"DELETE", {"config"}, delete_config, Freshness::change},
    {"DELETE", {"config", "S"}, delete_config, Freshness::change},
    {"GET", {"mode"}, get_mode, Freshness::current},
    {"GET", {"mode", "S"}, get_mode, Freshness::current},
    {"PUT", {"mode"}, put_mode, Freshness::change},
    {"PUT", {"mode", "S"}, put_mode, Freshness::change},
    {"DELETE", {"mode"}, delete_mode, Freshness::change},
    {"DELETE", {"mode", "S"}, delete_mode, Freshness::change},
    {"GET", {"contexts"}, get_contexts, Freshness::current},
    {"DELETE", {}, delete_context, Freshness::current},  // after the prefix /contexts/NAME
    {"POST", {"millrace", "mirrored"}, copy_from_mirror, Freshness::change},
    {"GET", {"v1", "metadata", "id"}, get_cluster_ids, Freshness::none},
    {"GET", {"v1", "metadata", "version"}, get_server_version, Freshness::none},
    {"GET", {"v1", "metadata", "deployment"}, get_deployment, Freshness::none},
    {"GET", {}, get_root, Freshness::none},
    {"POST", {}, get_root, Freshness::none},
});

// Clients recognize this exact response, and then fall back to older requests.
Result<std::string> refuse_path(Call& call) { return call.fail(Code::no_route, "HTTP 404 Not Found"); }
Result<std::string> refuse_method(Call& call) { return call.fail(Code::wrong_method, "HTTP 405 Method Not Allowed"); }

bool has_path(const RouteRow& row, std::span<const std::string_view> segments) {
  if (segments.size() >= row.path.size()) return false;
  for (size_t i = 0; i < segments.size(); ++i) {
    if (segments[i].empty() || (row.path[i].size() != 1 && row.path[i] != segments[i])) return false;
  }
  return row.path[segments.size()].empty();
}

}  // namespace

Route route_of(const RestRequest& request) {
  Route route{.handler = refuse_path, .parameters = http::parameters_of(request.query)};
  const std::string_view path = trim(request.path, "/");
  const std::vector<std::string_view> all = split(path, '/');
  std::span<const std::string_view> segments(all.data(), path.empty() ? 0 : all.size());
  if (segments.size() >= 2 && segments[0] == "contexts") {
    const std::string decoded = http::decoded_segment(segments[1]);
    const std::string name(trim(decoded, ":"));
    if (name.find(':') != std::string::npos) return route;
    route.subject = route.context = qualified("", (name.starts_with('.') ? ":" : ":.") + name + ":");
    segments = segments.subspan(2);
  }
  for (const RouteRow& row : kRoutes) {
    if (!has_path(row, segments)) continue;
    route.handler = refuse_method;
    if (row.method != request.method && (row.method != "GET" || request.method != "HEAD")) continue;
    route.handler = row.handler;
    route.freshness = row.freshness;
    for (size_t i = 0; i < segments.size(); ++i) {
      if (row.path[i] == "S") route.subject = qualified(route.context, http::decoded_segment(segments[i]));
      if (row.path[i] == "V") route.version = http::decoded_segment(segments[i]);
      if (row.path[i] == "I") route.id = segments[i];
      if (row.path[i] == "G") route.guid = segments[i];
    }
    const bool wants_latest = route.version.starts_with('-') || equal_ignoring_case(route.version, "latest");
    if (wants_latest && row.freshness == Freshness::lasting) route.freshness = Freshness::current;
    break;
  }
  return route;
}

}  // namespace millrace::schemas
