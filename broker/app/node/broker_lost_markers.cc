// Connects transactions::LostMarkers to the partitions and the group coordinator.

#include "broker/app/logger.h"
#include "broker/app/node/broker.h"

namespace millrace::app {

void Broker::open_lost_markers() {
  using protocol::TransactionEnd;
  const auto report = [this](const std::string& topic, PartitionIndex partition, const TransactionEnd& end) {
    coordinators.transaction_metrics.lost_markers.add();
    kLog.warn(
        "ended a transaction for which no coordinator was going to write a marker",
        {{"topic", topic}, {"partition", partition}, {"producer", end.producer}, {"committed", end.marker.commits}});
  };
  const auto list = [this, report, scan = std::make_shared<replication::PartitionScan>()](
                        const std::function<void(transactions::OpenTransaction)>& found) {
    if (is_stopping_) return;
    scan->visit(replicas.partitions->all(), [&](const std::shared_ptr<replication::Partition>& partition) {
      const replication::TopicPartition& id = partition->id();
      const std::vector<TransactionEnd> aborts = partition->open_transactions();
      for (const TransactionEnd& abort : aborts) {
        found({id.topic, id.partition, abort, [partition, report](const TransactionEnd& end) {
                 if (partition->end_transaction(end)) report(partition->id().topic, partition->id().partition, end);
               }});
      }
      return !aborts.empty();
    });
    coordinator::GroupCoordinator& groups = coordinators.groups->coordinator();
    groups.list_transactions([&groups, found, report](PartitionIndex partition, const TransactionEnd& abort) {
      found({std::string(metadata::kOffsetsTopic), partition, abort,
             [&groups, partition, report](const TransactionEnd& end) {
               groups.end_transaction(partition, end, [partition, end, report](coordinator::GroupErrc error) {
                 if (error == coordinator::GroupErrc::none)
                   report(std::string(metadata::kOffsetsTopic), partition, end);
               });
             }});
    });
  };
  coordinators.lost_markers =
      std::make_unique<transactions::LostMarkers>(transactions::LostMarkersOptions{.clock = platform_.clock,
                                                                                   .loop = loops_.background,
                                                                                   .images = &images,
                                                                                   .route = quorum.peer_route.get(),
                                                                                   .list = list});
}

}  // namespace millrace::app
