// Node: the coordinators of groups and transactions.

#include <utility>

#include "broker/app/node_state.h"
#include "broker/server/handlers/handlers.h"

namespace millrace::app {

void Node::State::open_coordinators() {
  groups = std::make_unique<GroupHost>(GroupHostOptions{.clock = &clock,
                                                        .partitions = partitions.get(),
                                                        .loop = background.get(),
                                                        .config = coordinator::GroupConfig::from(config.values),
                                                        .metrics = &coordinator_metrics,
                                                        .new_uuid = [this] { return random.uuid(); },
                                                        .self = config.id,
                                                        .knows_leaders = [this] { return lifecycle->knows_leaders(); },
                                                        .images = &images,
                                                        .broker = &view});
  group_lag = std::make_unique<GroupLag>(
      GroupLagOptions{.clock = &clock, .groups = &groups->coordinator(), .images = &images, .route = peer_route.get()});
  services.partitions = partitions.get();
  services.groups = &groups->coordinator();
  transactions = std::make_unique<TransactionHost>(
      TransactionHostOptions{.clock = &clock,
                             .partitions = partitions.get(),
                             .loop = background.get(),
                             .peers_loop = transactions_loop.get(),
                             .route = peer_route.get(),
                             .images = &images,
                             .config = transactions::TransactionConfig::from(config.values),
                             .metrics = &transaction_metrics,
                             // The next decision may write, which the controller's thread must not wait for.
                             .take_producer_id =
                                 [this](auto taken) {
                                   producer_ids->take([this, taken = std::move(taken)](const Result<ProducerId>& id) {
                                     transactions_loop->post([taken, id] { taken(id); });
                                   });
                                 },
                             .self = config.id,
                             .knows_leaders = [this] { return lifecycle->knows_leaders(); }});
  services.transactions = &transactions->coordinator();
  services.transaction_gate = &transactions->gate();
  server::Services for_peers = services;
  for_peers.handlers = server::handlers::table_for_brokers();
  from_peers = std::make_unique<server::ForwardedRequests>(for_peers, *transactions_loop,
                                                           server::ForwardedRequests::Origin::brokers);
  peer_route->open(*from_peers);
}

}  // namespace millrace::app
