#include "broker/transactions/host/lost_markers.h"

#include <algorithm>

namespace millrace::transactions {

void LostMarkers::start() {
  options_.loop->post([this] { round(); });
}

void LostMarkers::round() {
  std::erase_if(watched_, [](const auto& each) { return !each.second.is_listed; });
  std::vector<Key> due;
  for (auto& [key, watched] : watched_) {
    watched.is_listed = false;
    if (watched.ask_at <= options_.clock->now() && due.size() < kAskedMax) due.push_back(key);
  }
  if (!due.empty()) ask(std::move(due));
  options_.list([this](OpenTransaction open) {
    options_.loop->post([this, open = std::move(open)]() mutable { note(std::move(open)); });
  });
  options_.loop->run_after(kInterval, [this] { round(); });
}

// Most transactions are gone at the next round, and nobody is asked about them.
void LostMarkers::note(OpenTransaction open) {
  const Key key{{open.topic, open.partition, open.abort.producer, open.abort.epoch}, open.abort.only_from};
  Watched& watched = watched_.try_emplace(key, Watched{{}, options_.clock->now() + kInterval * 3 / 2}).first->second;
  watched.open = std::move(open);
  watched.is_listed = true;
}

// A partition does not know the transactional ID, and so not its coordinator.
void LostMarkers::ask(std::vector<Key> asked) {
  const metadata::ImagePointer image = options_.images->load();
  const metadata::TopicImage* const states = image->find_topic(metadata::kTransactionsTopic);
  if (states == nullptr) return;
  protocol::FindTransactionsRequest request;
  for (const auto& [one, from] : asked)
    request.transactions.push_back({one.topic, one.partition.value(), one.producer.value(), one.epoch.value()});
  const auto inquiry = std::make_shared<Inquiry>(
      Inquiry{std::move(asked), std::vector(request.transactions.size(), Fate::unknown), states->partitions.size()});
  for (const metadata::PartitionImage& state : states->partitions) {
    if (state.leader == kNoBroker) return;
    peers_.send(state.leader, request, 0, kInterval / 2,
                [this, inquiry](Result<protocol::FindTransactionsResponse> answer) {
                  options_.loop->post([this, inquiry, answer = std::move(answer)] { take(*inquiry, answer); });
                });
    ++request.state_partition;
  }
}

void LostMarkers::take(Inquiry& inquiry, const Result<protocol::FindTransactionsResponse>& answer) {
  if (!answer || answer->error_code != 0 || answer->fates.size() != inquiry.fates.size()) return;
  for (size_t i = 0; i < inquiry.fates.size(); ++i)
    inquiry.fates[i] = std::max(inquiry.fates[i], static_cast<Fate>(answer->fates[i]));
  if (--inquiry.awaited != 0) return;
  for (size_t i = 0; i < inquiry.fates.size(); ++i) {
    const auto found = watched_.find(inquiry.asked[i]);
    if (found == watched_.end()) continue;
    if (inquiry.fates[i] >= Fate::awaits_marker) {
      found->second.ask_at = options_.clock->now() + kAskAgainAfter;
      continue;
    }
    protocol::TransactionEnd end = found->second.open.abort;
    end.marker.commits = inquiry.fates[i] == Fate::committed;
    found->second.open.end(end);
  }
}

}  // namespace millrace::transactions
