#include "operator/api/namespace_prefixes.h"

#include <algorithm>

#include "broker/acl/acl.h"
#include "operator/api/connect_prefixes.h"

namespace millrace::api {
namespace {

constexpr std::string_view kPlaceholder = "{namespace}";

std::string for_namespace(std::string prefix, const std::string& name_space) {
  for (size_t at = prefix.find(kPlaceholder); at != std::string::npos; at = prefix.find(kPlaceholder, at)) {
    prefix.replace(at, kPlaceholder.size(), name_space);
    at += name_space.size();
  }
  return prefix;
}

// Whether a namespace's own prefix includes names of all other namespaces, as "dlq." includes "dlq.{namespace}.".
bool covers_others(const std::string& prefix, const NamespacePrefixes& entry) {
  constexpr std::string_view kOfDeadLetters = "dlq.";  // the brokers' default
  return kOfDeadLetters.starts_with(prefix) ||
         std::any_of(entry.prefixes.begin(), entry.prefixes.end(), [&](std::string_view pattern) {
           const size_t at = pattern.find(kPlaceholder);
           return at != std::string_view::npos && pattern.substr(0, at).starts_with(prefix);
         });
}

bool overlaps_an_entry(const std::string& prefix, const std::vector<NamespacePrefixes>& all) {
  return std::ranges::any_of(all, [&](const NamespacePrefixes& entry) {
    return entry.name_space != "*" && std::ranges::any_of(entry.prefixes, [&](const std::string& pattern) {
             const std::string given = for_namespace(pattern, entry.name_space);
             return given.starts_with(prefix) || prefix.starts_with(given);
           });
  });
}

}  // namespace

const NamespacePrefixes& entry_of(const std::vector<NamespacePrefixes>& all, const std::string& name_space) {
  static const NamespacePrefixes none;
  const NamespacePrefixes* entry = &none;
  for (const NamespacePrefixes& one : all) {
    if (one.name_space == name_space || (one.name_space == "*" && entry == &none)) entry = &one;
  }
  return *entry;
}

std::vector<std::string> prefixes_of(const std::vector<NamespacePrefixes>& all, const std::string& name_space) {
  const NamespacePrefixes* const entry = &entry_of(all, name_space);
  std::vector<std::string> prefixes;
  for (const std::string& pattern : entry->prefixes) {
    const std::string prefix = for_namespace(pattern, name_space);
    const bool is_derived = entry->name_space == "*" && prefix != pattern;
    if (is_derived && (covers_others(prefix, *entry) || overlaps_an_entry(prefix, all))) continue;
    prefixes.push_back(prefix);
  }
  return prefixes;
}

std::string why_name_is_refused(const std::vector<NamespacePrefixes>& all, const std::string& name_space,
                                std::string_view name) {
  if (all.empty()) return {};
  // Saved records belong to the owner of their topic, although their name may begin with another team's prefix.
  while (const auto original = acl::topic_of_saved(name)) name = *original;
  std::string listed;
  for (const std::string& prefix : prefixes_of(all, name_space)) {
    if (name.starts_with(prefix)) return {};
    listed.append(listed.empty() ? "'" : " or '").append(prefix).append("'");
  }
  return "spec.namespacePrefixes of the cluster allows namespace " + name_space +
         (listed.empty() ? " no names" : " only names that begin with " + listed);
}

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
