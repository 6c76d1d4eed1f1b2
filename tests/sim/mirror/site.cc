#include "tests/sim/mirror/site.h"

#include <algorithm>

#include "broker/replication/partition.h"

namespace millrace::sim {

void ReplicaLog::read(replication::Partition& replica, int reads_max) {
  constexpr size_t kBytesMax = 10'000;  // brokers check reads of this size
  const Result<replication::PartitionOffsets> at = replica.offsets_of_log();
  if (!at) return;
  end = std::max(end, at->local_start.value());
  for (; reads_max > 0 && end < at->high_watermark.value(); --reads_max) {
    const auto fetched = replica.fetch(Offset{end}, kBytesMax, true, replication::IsolationLevel::read_uncommitted,
                                       kNoLeaderEpoch, SIZE_MAX, replication::ReadFrom::any_replica);
    const Result<Bytes> bytes = fetched ? storage::load(fetched->read) : fetched.error();
    const auto some = whole_batches(bytes ? *bytes : Bytes());
    if (some.empty()) return;
    for (const auto& [header, batch] : some) {
      if (header.record_count != 0) batches.emplace(header.base_offset.value(), batch);
      end = header.next_offset().value();
    }
  }
}

Contents ReplicaLog::contents() const {
  Contents contents;
  for (const auto& [offset, batch] : batches) {
    if (!protocol::BatchHeader::decode(batch.data()).has(protocol::kControlBit)) ENSURE(contents.add(batch));
  }
  return contents;
}

void Site::lose(BrokerId broker, bool silently) {
  for (PatientClient& client : clients_) client.lose(broker, silently);
  for (auto& [action, admin] : admins_) admin.lose(broker, false);  // it would wait for half a minute
}

SimNode* Site::controller() {
  for (SimNode* const node : nodes_) {
    if (node->is_running() && node->run()->quorum() != nullptr && node->run()->quorum()->host().controller())
      return node;
  }
  return nullptr;
}

SimNode& Site::leader_of(const Place& place) {
  const metadata::PartitionImage* const state = image_->find_partition(place.first, PartitionIndex{place.second});
  return state == nullptr || state->leader == kNoBroker ? any_node() : node(state->leader);
}

const metadata::MirroredTopic* Site::entry(const std::string& topic) const {
  const metadata::TopicImage* const found = image_->find_topic(topic);
  return found == nullptr ? nullptr : find_mirrored(*image_, found->id);
}

bool Site::is_writable(const std::string& topic) const {
  const metadata::TopicImage* const found = image_->find_topic(topic);
  return found != nullptr && mirror_role(*image_, found->id) == metadata::MirrorRole::none;
}

PatientClient& Site::new_client(const std::string& name) {
  return clients_.emplace_back(world_, name_ + "-" + name,
                               [this]() -> const metadata::ClusterImage& { return *image_; });
}

io::Completion<Result<protocol::ManageMirrorsResponse>> Site::manage(protocol::MirrorAction action,
                                                                     protocol::ManageMirrorsRequest request) {
  constexpr Duration kCallMax = std::chrono::seconds(30);
  request.action = static_cast<int8_t>(action);
  request.name = kMirrorName;
  io::Completion<Result<protocol::ManageMirrorsResponse>> answer;
  KafkaClient& admin = admins_.try_emplace(action, world_, name_ + "-admin").first->second;
  admin.call(any_node().id(), 0, request, kCallMax, answer.callback(*world_.timers));
  return answer;
}

std::string refusal_in(const Result<protocol::ManageMirrorsResponse>& response) {
  if (!response) return "no answer";
  if (response->error_code != 0)
    return "error " + std::to_string(response->error_code) + ": " + response->error_message.value_or("");
  std::string words;
  for (const std::string& obstacle : response->obstacles) words += obstacle + "; ";
  return words;
}

Duration some_ms(World& world, int64_t from, int64_t to) {
  return std::chrono::milliseconds(from + static_cast<int64_t>(world.random.below(static_cast<uint64_t>(to - from))));
}

}  // namespace millrace::sim
