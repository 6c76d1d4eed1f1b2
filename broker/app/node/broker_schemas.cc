// The part of a broker's start that connects its schema registry.
#include "broker/app/node/broker.h"
#include "broker/app/node/step_caller.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/protocol/messages/registry_step.h"
#include "broker/schemas/host/context.h"
#include "broker/schemas/host/registry.h"

namespace millrace::app {

void Broker::open_schemas() {
  schemas::Context context;
  context.loop = loops_.schemas;
  context.services = &clients.services;
  context.store_bytes_max = static_cast<size_t>(config_int(config_.values, metadata::kSchemasBytesMax));
  context.controller = [this] { return quorum.member->node().status().state.leader.value_or(raft::Member{}).node; };
  context.create_topic = [this](bool only_validates, std::function<void(Status)> done) {
    const std::shared_ptr<metadata::LocalController> controller = quorum.member->host().controller();
    if (controller == nullptr) return done(Errc::not_controller);
    metadata::CreateTopics command{.validate_only = only_validates};
    command.topics.push_back({.name = std::string(metadata::kSchemasTopic)});
    controller->create_topics(std::move(command), [controller, done = std::move(done)](const auto& reply) {
      if (!reply) return done(reply.error());
      const Result<metadata::CreatedTopic>& topic = reply->topics.at(0).second;
      done(topic ? ok() : topic.error());
    });
  };
  coordinators.schema_requests = std::make_unique<server::PeerRequests>(*quorum.peer_route);
  context.call_broker = step_caller<protocol::RegistryStepRequest>(*coordinators.schema_requests);
  coordinators.schemas = std::make_shared<schemas::Registry>(std::move(context));
  clients.services.schemas = coordinators.schemas.get();
}

}  // namespace millrace::app
