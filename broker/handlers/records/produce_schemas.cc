#include "broker/handlers/records/produce_schemas.h"

#include <string>

#include "broker/metadata/image/image_store.h"
#include "broker/schemas/host/record_validation.h"
#include "broker/server/services.h"

namespace millrace::server {

Result<replication::Appended> ProduceSchemas::append(const Services& services, replication::Partition& partition,
                                                     const Bytes& batch, const Place& place, replication::Acks acks,
                                                     std::vector<int32_t>& bad,
                                                     const replication::TransactionWrite* write,
                                                     const replication::SendOrder& order) {
  const metadata::ImagePointer image = services.images->load();
  const metadata::TopicImage* const topic = image->find_topic(partition.topic_id());
  if (topic == nullptr) return Errc::unknown_topic_or_partition;
  schemas::RecordValidation rule(services.schemas, *topic, settled_ && *settled_);
  Result<replication::Appended> appended = partition.append(batch, acks, &bad, write, &rule, &order);
  if (appended || appended.error().code != Errc::would_block) return appended;
  if (settled_ || doubts_.size() >= kDoubtsMax) {
    const std::string why = settled_ && !*settled_ ? ": " + settled_->error().context : "";
    return Error{Errc::not_enough_replicas, "the schema registry cannot check the batch now" + why};
  }
  doubted_.emplace_back(place, batch);
  doubts_.insert(doubts_.end(), rule.doubts.begin(), rule.doubts.end());
  return appended;
}

std::vector<std::pair<ProduceSchemas::Place, Bytes>> ProduceSchemas::release(Status settled) {
  settled_ = std::move(settled);
  return std::exchange(doubted_, {});
}

}  // namespace millrace::server
