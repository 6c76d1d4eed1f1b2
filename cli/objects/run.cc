#include <ostream>

#include "cli/base/state_dir.h"
#include "cli/objects/verbs.h"
#include "cli/session/target.h"

namespace millrace::cli {

namespace {

int run_on_kubernetes(World& world, ObjectCommand line, const ClusterAction& action) {
  Target target;
  if (const Status attached = attach_kubernetes(world, line.server, target); !attached) {
    return fail(world, attached.error().context);
  }
  if (!line.is_name_space_given) line.name_space = target.name_space;
  return action(line, *target.objects, target.proxy, /*is_running=*/true);
}

int run_here(World& world, const ObjectCommand& line, const ClusterAction& action) {
  StateDir dir(world, line.data_dir);
  const Result<bool> exists = dir.exists();
  if (!exists) return fail(world, exists.error().to_string());
  if (!*exists) {
    return fail(world, "there is no local cluster in " + dir.path() +
                           "; start one with `millrace local up -f PATH`, name its directory with --data-dir, or a "
                           "Kubernetes cluster with --context");
  }
  const Result<bool> is_running = dir.is_running();
  if (!is_running) return fail(world, is_running.error().to_string());
  const Result<std::unique_ptr<local::Store>> store = dir.open_store();
  if (!store) return fail(world, store.error().to_string());
  return action(line, **store, /*proxy=*/nullptr, *is_running);
}

}  // namespace

int run_on_cluster(World& world, const ObjectCommand& line, const ClusterAction& action) {
  return line.is_on_kubernetes ? run_on_kubernetes(world, line, action) : run_here(world, line, action);
}

int run_object_verb(World& world, const ObjectCommand& line, ObjectVerb verb) {
  return run_on_cluster(world, line,
                        [&](const ObjectCommand& chosen, kube::Client& kube, kube::http::ApiClient*, bool is_running) {
                          return verb(world, chosen, kube, is_running);
                        });
}

int run_broker_verb(World& world, const ObjectCommand& line, BrokerVerb verb) {
  return run_on_cluster(
      world, line, [&](const ObjectCommand& chosen, kube::Client& kube, kube::http::ApiClient* proxy, bool is_running) {
        if (!is_running) return fail(world, "the local cluster is stopped; start it with `millrace local up`");
        return verb(world, chosen, kube, proxy);
      });
}

}  // namespace millrace::cli
