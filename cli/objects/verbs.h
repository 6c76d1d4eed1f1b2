#pragma once

#include <functional>

#include "cli/base/world.h"
#include "cli/objects/object_command.h"
#include "operator/app/signals.h"
#include "operator/kube/client.h"

namespace millrace::kube::http {
class ApiClient;
}

// One function per verb; each returns the exit code.
namespace millrace::cli {

int apply(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running);
int get(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running);
int describe(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running);
int remove(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running);
int why(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running);
// `proxy` reaches the pods on Kubernetes; null: the brokers run on this machine.
int slow(World& world, const ObjectCommand& line, kube::Client& kube, kube::http::ApiClient* proxy);
int slow_at_addresses(World& world, const ObjectCommand& line);
int show_plan(World& world, const ObjectCommand& line, kube::Client& kube, kube::http::ApiClient* proxy);

// Prints KafkaClusters and KafkaTopics made of manifests for Strimzi's operator, and on standard error what they lack.
int convert(World& world, const ObjectCommand& line, app::Signals& signals);

// These open the local cluster or the Kubernetes cluster that the command line selects, and run a verb on it.
using ClusterAction = std::function<int(const ObjectCommand&, kube::Client&, kube::http::ApiClient*, bool is_running)>;
int run_on_cluster(World& world, const ObjectCommand& line, const ClusterAction& action);
using ObjectVerb = int (*)(World&, const ObjectCommand&, kube::Client&, bool is_running);
int run_object_verb(World& world, const ObjectCommand& line, ObjectVerb verb);
// For verbs that ask brokers. It fails if the local cluster is stopped.
using BrokerVerb = int (*)(World&, const ObjectCommand&, kube::Client&, kube::http::ApiClient* proxy);
int run_broker_verb(World& world, const ObjectCommand& line, BrokerVerb verb);

// Prints that `key` does not exist, or why it cannot be read. Returns kFailed.
int fail_to_get(World& world, const ObjectCommand& line, const kube::ObjectKey& key, const Error& error);

}  // namespace millrace::cli
