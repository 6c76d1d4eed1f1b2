#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

// Labels and annotations by which tools know the objects that they made. On a copy they would let a tool change or
// delete an object that it did not make.
constexpr std::array<std::string_view, 5> kTools{"strimzi.io", "kubectl.kubernetes.io", "argoproj.io", "fluxcd.io",
                                                 "meta.helm.sh"};
// Argo CD and Helm use these names for the same purpose, and people use them in their manifests.
constexpr std::array<std::string_view, 2> kOfToolsInClusters{"app.kubernetes.io/instance",
                                                             "app.kubernetes.io/managed-by"};

bool is_of_tool(std::string_view name) {
  const std::string_view domain = name.substr(0, name.find('/'));
  return domain.size() < name.size() && std::any_of(kTools.begin(), kTools.end(), [&](std::string_view tool) {
           return domain == tool || domain.ends_with("." + std::string(tool));
         });
}

}  // namespace

Json marks_of_users(const Json& marks) {
  if (!marks.is_object()) return marks;
  Json result = Json::object();
  for (const auto& [name, value] : marks.items()) {
    if (!is_of_tool(name)) result[name] = value;
  }
  return result;
}

Json metadata_of(const kube::Object& source) {
  const Json& given = value_at(source.json(), "metadata");
  const bool is_from_cluster = !source.uid().empty();
  Json result = Json::object();
  for (const char* const field : {"name", "namespace"}) {
    if (given.contains(field)) result[field] = given[field];
  }
  for (const char* const field : {"labels", "annotations"}) {
    if (!given.contains(field)) continue;
    Json marks = marks_of_users(given[field]);
    for (const std::string_view name : kOfToolsInClusters) {
      if (is_from_cluster && marks.is_object()) marks.erase(std::string(name));
    }
    if (!marks.empty()) result[field] = std::move(marks);
  }
  return result;
}

std::string written_namespace(const Source& source) {
  return source.former_namespace.value_or(source.object.name_space());
}

bool are_together(const kube::Object& a, const kube::Object& b) {
  return a.name_space().empty() || b.name_space().empty() || a.name_space() == b.name_space();
}

std::string object_name_like(std::string_view text) {
  constexpr size_t kLengthMax = 63;
  std::string name;
  for (const char one : text) {
    const char lower = to_lower(one);
    const bool is_kept = (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9');
    if (is_kept || (!name.empty() && name.back() != '-')) name += is_kept ? lower : '-';
  }
  name = trim_end(name.substr(0, kLengthMax), "-");
  return name.empty() ? "unnamed" : name;
}

bool is_object_name(std::string_view name) {
  return !name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string_view::npos;
}

}  // namespace millrace::convert
