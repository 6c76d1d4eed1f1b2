#include "cli/local/local_cluster.h"

#include "operator/local/pods.h"

namespace millrace::cli {

Result<std::unique_ptr<LocalCluster>> LocalCluster::start(World& world, const std::string& directory,
                                                          const std::string& program_directory, const KafkaHome& kafka,
                                                          local::Store& store) {
  std::unique_ptr<LocalCluster> cluster(new LocalCluster());
  cluster->pump_ = std::make_unique<local::StorePump>(store);
  cluster->node_ = std::make_unique<local::Node>(local::PodsOptions{.directory = directory,
                                                                    .program_directory = program_directory,
                                                                    .client = &store,
                                                                    .fs = &world.fs,
                                                                    .clock = &world.clock,
                                                                    .runner = &cluster->runner_,
                                                                    .ports = &cluster->ports_,
                                                                    .probe = &local::probe_http,
                                                                    .java = kafka.java});
  TRY_ASSIGN(cluster->runtime_,
             app::OperatorRuntime::start(
                 {.kube = &store,
                  .clock = &world.clock,
                  .defaults = {.image = "millrace:dev", .version = app::product_version(), .is_local = true},
                  .kafka_home = kafka.directory}));
  TRY_ASSIGN(cluster->http_,
             app::HttpEndpoint::start(
                 {.metrics = [runtime = cluster->runtime_.get()] { return runtime->metrics(); },
                  .why_not_ready = [runtime = cluster->runtime_.get()] { return runtime->why_not_ready(); }}));
  return cluster;
}

}  // namespace millrace::cli
