// The part of a broker's start that connects its mirrors.
#include "broker/app/node/broker.h"
#include "broker/app/node/step_caller.h"
#include "broker/mirror/context.h"
#include "broker/mirror/host/mirrors.h"
#include "broker/protocol/messages/mirror_step.h"
#include "broker/tiering/tiered_storage.h"

namespace millrace::app {

void Broker::open_mirrors() {
  mirror::Context context;
  context.loop = loops_.mirrors;
  context.clock = platform_.clock;
  context.random = platform_.random;
  context.fs = platform_.fs;
  context.network = platform_.network;
  context.images = &images;
  context.partitions = replicas.partitions.get();
  context.remote_reader = clients.services.remote_reader;
  context.groups = &coordinators.groups->coordinator();
  context.config = view_;
  context.data_directory = config_.data_dir;
  context.use_settings = platform_.use_client_settings;
  if (coordinators.schemas) context.open_schema_import = platform_.open_schema_import;
  context.is_controller = [this] { return quorum.member->host().is_active(); };
  context.change_metadata = [this](metadata::ChangeMirrors command, std::function<void(Status)> done) {
    const std::shared_ptr<metadata::LocalController> controller = quorum.member->host().controller();
    if (controller == nullptr) return done(Errc::not_controller);
    controller->change_mirrors(std::move(command),
                               [controller, done = std::move(done)](Status outcome) { done(std::move(outcome)); });
  };
  context.alter_configs = [this](metadata::AlterConfigs command,
                                 std::function<void(Result<metadata::AlterConfigsReply>)> done) {
    const std::shared_ptr<metadata::LocalController> controller = quorum.member->host().controller();
    if (controller == nullptr) return done(Errc::not_controller);
    controller->alter_configs(std::move(command),
                              [controller, done = std::move(done)](auto reply) { done(std::move(reply)); });
  };
  context.create_offsets_topic = [this] { membership.controller->ensure_offsets_topic([](const Result<int32_t>&) {}); };
  coordinators.mirror_requests = std::make_unique<server::PeerRequests>(*quorum.peer_route);
  context.call_broker = step_caller<protocol::MirrorStepRequest>(*coordinators.mirror_requests);
  coordinators.mirrors = std::make_shared<mirror::Mirrors>(std::move(context));
}

}  // namespace millrace::app
