#include "operator/app/operator_runtime.h"

#include "operator/admin/grpc_cluster_admin.h"
#include "operator/app/connect_metrics.h"
#include "operator/app/metrics_text.h"
#include "operator/app/status_metrics.h"
#include "operator/connect/run/supervisor.h"

namespace millrace::app {

Result<std::unique_ptr<OperatorRuntime>> OperatorRuntime::start(const RuntimeOptions& options) {
  std::unique_ptr<OperatorRuntime> runtime(new OperatorRuntime(*options.kube));
  runtime->clock_ = options.clock;
  TRY_ASSIGN(runtime->loop_, io::posix::EpollEventLoop::start("admin"));
  const admin::WireOptions wire{.network = &runtime->network_, .loop = runtime->loop_.get(), .clock = options.clock};
  runtime->kafka_ = std::make_unique<admin::WireConnector>(wire);
  runtime->brokers_ = std::make_unique<admin::GrpcClusterAdminConnector>();
  TRY_ASSIGN(runtime->controller_, controller::Controller::start({.kube = &runtime->kube_,
                                                                  .kafka = runtime->kafka_.get(),
                                                                  .brokers = runtime->brokers_.get(),
                                                                  .clock = options.clock,
                                                                  .defaults = options.defaults,
                                                                  .name_spaces = options.name_spaces}));
  const kafka_connect::Context context{.kube = runtime->kube_,
                                       .clock = *options.clock,
                                       .wire = wire,
                                       .settings = {options.defaults, options.kafka_home},
                                       .metrics = runtime->controller_->shared_metrics(),
                                       .statuses = runtime->controller_->shared_statuses()};
  TRY_ASSIGN(runtime->connect_, kafka_connect::Supervisor::start(context, options.name_spaces));
  return runtime;
}

OperatorRuntime::~OperatorRuntime() {
  // Stopping the loop ends calls in progress, so that a broker that does not answer cannot delay the stop.
  // Those calls fail although the brokers may be well, so nothing that follows from them must be written.
  kube_.freeze();
  if (loop_) loop_->stop();
  connect_.reset();
  controller_.reset();
  brokers_.reset();
  kafka_.reset();
}

std::string OperatorRuntime::metrics() const {
  return metrics_text(controller_->metrics(), controller_->longest_pass(), controller_->first_to_expire()) +
         metrics_text(controller_->statuses(), clock_->wall_ms()) + connect_metrics_text(connect_->resources());
}

std::string OperatorRuntime::why_not_ready() const {
  const std::string why = controller_->why_not_ready();
  return why.empty() ? connect_->why_not_ready() : why;
}

std::string product_version() { return MILLRACE_VERSION; }

}  // namespace millrace::app
