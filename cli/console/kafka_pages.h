#pragma once

#include <nlohmann/json.hpp>

#include "cli/console/server/arguments.h"
#include "cli/session/session.h"

// What the console reads with a user's own Kafka identity.
namespace millrace::cli {

using PageResult = Result<nlohmann::json>;

// The brokers, including those that are down but have replicas, and the health of all partitions.
PageResult overview_page(Session& session, const console::Arguments& given);
// These lists take the arguments of one_page(). They ask partitions' leaders only to sort by size or lag.
PageResult topics_page(Session& session, const console::Arguments& given);
// With `topic`, only the groups that have offsets or assignments in it. `partial` is set if a group was not examined.
PageResult groups_page(Session& session, const console::Arguments& given);
// A page of the replicas of `broker`, and its `disks`.
PageResult broker_page(Session& session, const console::Arguments& given);
// All properties of a `topic`, `group` or `broker`, with the broker's own documentation.
PageResult settings_page(Session& session, const console::Arguments& given);
// The output of `topic describe` and `group describe` for `names`. A name that fails has a `message` instead.
PageResult topic_details(Session& session, const console::Arguments& given);
PageResult group_details(Session& session, const console::Arguments& given);
// The CAs and the client certificate with which the console connects to the brokers.
PageResult certificates_page(Session& session, const console::Arguments& given);

Result<bool> is_millrace(Session& session);
// Error: permission_denied unless the brokers give the user the permission Describe on the cluster.
Status check_describe_cluster(Session& session);

}  // namespace millrace::cli
