#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operator/api/namespace_prefixes.h"

// Kafka Connect derives two kinds of names by putting a fixed text in front, which takes them out of a team's prefix.
namespace millrace::api {

inline constexpr std::string_view kSinkGroupPrefix = "connect-";  // before a sink's name, for its consumer group
inline constexpr std::string_view kLeaderTransactionPrefix = "connect-cluster-";  // before the ID of the workers' group

// Like why_name_is_refused(), but also allows `fixed` followed by a name that the namespace may use, unless a name that
// begins like this could belong to another namespace. It considers the namespaces that have an entry in `all`, and
// `neighbors`.
std::string why_connect_name_is_refused(const std::vector<NamespacePrefixes>& all, const std::string& name_space,
                                        std::string_view fixed, std::string_view name,
                                        std::vector<std::string> neighbors);

}  // namespace millrace::api
