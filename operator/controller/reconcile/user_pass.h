#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/controller/observe/cluster_views.h"
#include "operator/controller/observe/kafka_clients.h"

namespace millrace::controller {

inline constexpr std::string_view kUserFinalizer = "millrace.dev/user";

struct UserPassContext {
  kube::Client& kube;
  KafkaClients& clients;
  ClusterViews& clusters;
  const std::vector<std::string>& name_spaces;  // that the operator watches; "": all
  Timestamp now_ms = 0;
};

// Reconciles one KafkaUser: its Secret, and the user in the Kafka cluster. Returns the time until the next pass. A pass
// can be interrupted at any point: the password in the Secret always works. Errors: those of kube::Client.
Result<std::chrono::milliseconds> reconcile_user(const UserPassContext& context, const kube::Object& object);

// Removes some of the users from namespaces that the cluster does not admit. Retained users have no KafkaUser whose
// pass would do that. Returns whether it has found any; call it again then.
Result<bool> remove_outside_users(admin::Client& kafka, const api::KafkaCluster& cluster);
// The users that it would remove next.
Result<std::vector<admin::OwnedUser>> find_outside_users(admin::Client& kafka, const api::KafkaCluster& cluster);

}  // namespace millrace::controller
