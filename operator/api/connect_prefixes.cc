#include "operator/api/connect_prefixes.h"

namespace millrace::api {

std::string why_connect_name_is_refused(const std::vector<NamespacePrefixes>& all, const std::string& name_space,
                                        std::string_view fixed, std::string_view name,
                                        std::vector<std::string> neighbors) {
  std::string why = why_name_is_refused(all, name_space, name);
  if (why.empty() || !name.starts_with(fixed)) return why;
  if (!why_name_is_refused(all, name_space, name.substr(fixed.size())).empty()) return why;
  for (const NamespacePrefixes& entry : all) neighbors.push_back(entry.name_space);
  for (const std::string& other : neighbors) {
    if (other == name_space) continue;
    for (const std::string& prefix : prefixes_of(all, other)) {
      if (!name.starts_with(prefix) && !prefix.starts_with(name)) continue;
      return ("spec.namespacePrefixes of the cluster gives the prefix '" + prefix)
          .append("' to namespace ")
          .append(other);
    }
  }
  return {};
}

}  // namespace millrace::api
