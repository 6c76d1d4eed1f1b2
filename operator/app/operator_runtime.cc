#include "operator/app/operator_runtime.h"

#include "operator/admin/grpc_cluster_admin.h"
#include "operator/app/status_metrics.h"
#include "operator/connect/run/kinds.h"
#include "operator/controller/kinds/kinds.h"

namespace millrace::app {

Result<std::unique_ptr<OperatorRuntime>> OperatorRuntime::start(const RuntimeOptions& options) {
  std::unique_ptr<OperatorRuntime> runtime(new OperatorRuntime(*options.kube));
  runtime->clock_ = options.clock;
  TRY_ASSIGN(runtime->loop_, io::posix::EpollEventLoop::start("admin"));
  const admin::WireOptions wire{.network = &runtime->network_, .loop = runtime->loop_.get(), .clock = options.clock};
  runtime->kafka_ = std::make_unique<admin::WireConnector>(wire);
  runtime->brokers_ = std::make_unique<admin::GrpcClusterAdminConnector>();
  std::vector<controller::Kind> kinds = controller::kafka_kinds(options.defaults);
  kafka_connect::add_connect_kinds({{options.defaults, options.kafka_home},
                                    [&kube = runtime->kube_, wire] { return kafka_connect::kafka_reader(kube, wire); }},
                                   kinds);
  TRY_ASSIGN(runtime->engine_,
             controller::Engine::create({&runtime->kube_, runtime->kafka_.get(), runtime->brokers_.get(), options.clock,
                                         options.defaults, options.name_spaces, std::move(kinds)}));
  runtime->engine_->start_threads();
  return runtime;
}

OperatorRuntime::~OperatorRuntime() {
  // Stopping the loop ends calls in progress, so that a broker that does not answer cannot delay the stop.
  // Those calls fail although the brokers may be well, so nothing that follows from them must be written.
  kube_.freeze();
  if (loop_) loop_->stop();
  engine_.reset();
  brokers_.reset();
  kafka_.reset();
}

std::string OperatorRuntime::metrics() const {
  const controller::Cache& cache = engine_->cache();
  std::vector<kube::Object> of_connect = cache.list("KafkaConnect");
  std::ranges::copy(cache.list("KafkaConnector"), std::back_inserter(of_connect));
  return metrics_text(engine_->metrics(), engine_->longest_pass(), cache.first_to_expire("KafkaUser")) +
         metrics_text(cache, clock_->wall_ms()) + connect_metrics_text(of_connect);
}

std::string OperatorRuntime::why_not_ready() const { return engine_->why_not_ready(); }

std::string product_version() { return MILLRACE_VERSION; }

}  // namespace millrace::app
