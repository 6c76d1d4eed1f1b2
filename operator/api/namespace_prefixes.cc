#include "operator/api/namespace_prefixes.h"

namespace millrace::api {
namespace {

std::string for_namespace(std::string prefix, const std::string& name_space) {
  constexpr std::string_view kPlaceholder = "{namespace}";
  for (size_t at = prefix.find(kPlaceholder); at != std::string::npos; at = prefix.find(kPlaceholder, at)) {
    prefix.replace(at, kPlaceholder.size(), name_space);
    at += name_space.size();
  }
  return prefix;
}

}  // namespace

std::string why_name_is_refused(const std::vector<NamespacePrefixes>& all, const std::string& name_space,
                                std::string_view name) {
  if (all.empty()) return {};
  const NamespacePrefixes none;
  const NamespacePrefixes* entry = &none;
  for (const NamespacePrefixes& one : all) {
    if (one.name_space == name_space || (one.name_space == "*" && entry == &none)) entry = &one;
  }
  std::string listed;
  for (const std::string& pattern : entry->prefixes) {
    const std::string prefix = for_namespace(pattern, name_space);
    if (name.starts_with(prefix)) return {};
    listed.append(listed.empty() ? "'" : " or '").append(prefix).append("'");
  }
  return "spec.namespacePrefixes of the cluster allows namespace " + name_space +
         (listed.empty() ? " no names" : " only names that begin with " + listed);
}

}  // namespace millrace::api
