#include "broker/zones/zone_accounts.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/protocol/messages/measure_lag.h"

namespace millrace::zones {

using protocol::MeasureLagRequest;
using protocol::MeasureLagResponse;

// The answers of one round.
struct ZoneAccounts::Inquiry {
  std::vector<size_t> accounts;                    // in the order of the request
  std::map<size_t, std::set<std::string>> groups;  // by account
  size_t awaited = 0;                              // brokers
  bool is_complete = true;

  void add(const Result<MeasureLagResponse>& response) {
    --awaited;
    is_complete = is_complete && response && response->searched_all_groups;
    if (!response) return;
    for (const auto& found : response->memberships) {
      const auto position = static_cast<size_t>(found.consumer);
      if (position < accounts.size()) groups[accounts[position]].insert(found.group);
    }
  }
};

ZoneBytes ZoneAccounts::Account::unbooked() const {
  ZoneBytes bytes;
  for (const Locality locality : kLocalities) bytes[locality] = reader->bytes[locality].value() - booked[locality];
  return bytes;
}

void ZoneAccounts::start() {
  options_.loop->post([self = shared_from_this()] { self->begin_round(); });
}

void ZoneAccounts::apply(const metadata::ClusterImage& image) {
  ZoneMap::Source source = ZoneMap::Source::of(image, *options_.broker);
  MutexLock lock(mutex_);
  book_followers();  // with the racks that they had so far
  if (map_ == nullptr || map_->source() != source) {
    map_ = std::make_shared<const ZoneMap>(std::move(source));
    meter_.set_map(map_);
  }
  for (const auto& [id, broker] : image.brokers) followers_[id].locality = map_->of_rack(broker.rack);
}

void ZoneAccounts::book_followers() {
  const bool has_rack = map_ != nullptr && !map_->source().own_rack.empty();
  std::vector<std::pair<std::optional<BrokerId>, const replication::PeerTraffic::Peer*>> peers;
  options_.followers->each([&](std::optional<BrokerId> id, const auto& peer) { peers.emplace_back(id, &peer); });
  for (const auto& [id, peer] : peers) {
    Follower& follower = followers_[id];
    // A link counts moved bytes before it counts them as sent, so the difference may be too small for a moment.
    const uint64_t sent = peer->sent_bytes.value();
    const uint64_t moved = peer->moved_bytes.value();
    const uint64_t replicated = std::max(follower.replicated, sent - std::min(sent, moved));
    if (has_rack) {
      replication_[follower.locality] += replicated - follower.replicated;
      moves_[follower.locality] += moved - follower.moved;
    }
    follower.replicated = replicated;
    follower.moved = moved;
  }
}

ZoneMetrics ZoneAccounts::metrics() {
  MutexLock lock(mutex_);
  book_followers();
  ZoneMetrics metrics{.replication = replication_, .moves = moves_, .rows = totals_.rows()};
  for (const Locality locality : kLocalities) {
    metrics.producers[locality] = meter_.produced()[locality].value();
    metrics.consumers[locality] = meter_.consumed()[locality].value();
  }
  return metrics;
}

void ZoneAccounts::begin_round() {
  if (is_stopped_) return;
  ++round_;
  for (const auto& reader : meter_.take_readers(accounts_.size())) {
    accounts_.push_back({.reader = reader, .group = reader->share_group, .is_certain = reader->topic.empty()});
  }
  std::vector<size_t> accounts = accounts_to_ask_about();
  if (accounts.empty()) return end_round();
  ask(std::move(accounts));
}

// Repeated questions fall into the same rounds, because each request makes a coordinator look at all its members.
std::vector<size_t> ZoneAccounts::accounts_to_ask_about() const {
  std::vector<std::pair<uint64_t, size_t>> due;
  for (size_t i = 0; i < accounts_.size(); ++i) {
    const Account& account = accounts_[i];
    const bool is_recent = account.asked_in != 0 && account.asked_in / kRoundsToAskAgain == round_ / kRoundsToAskAgain;
    if (!account.is_certain && !is_recent && account.unbooked() != ZoneBytes()) due.emplace_back(account.asked_in, i);
  }
  std::sort(due.begin(), due.end());
  std::vector<size_t> accounts;
  for (size_t i = 0; i < std::min(due.size(), kQuestionsMax); ++i) accounts.push_back(due[i].second);
  return accounts;
}

void ZoneAccounts::ask(std::vector<size_t> accounts) {
  MeasureLagRequest request;
  for (const size_t account : accounts) {
    const Reader& reader = *accounts_[account].reader;
    request.consumers.push_back({reader.host, reader.client_id, reader.topic});
  }
  const std::vector<BrokerId> brokers = options_.images->load()->alive_brokers();
  const auto inquiry = std::make_shared<Inquiry>(Inquiry{std::move(accounts), {}, brokers.size()});
  if (brokers.empty()) return conclude(*inquiry);
  const auto take = [self = shared_from_this(), inquiry](Result<MeasureLagResponse> response) {
    if (self->is_stopped_) return;
    self->options_.loop->post([self, inquiry, response = std::move(response)] {
      inquiry->add(response);
      if (inquiry->awaited == 0) self->conclude(*inquiry);
    });
  };
  for (const BrokerId broker : brokers) peers_.send(broker, request, 0, kAnswerTimeMax, take);
}

void ZoneAccounts::conclude(const Inquiry& inquiry) {
  for (const size_t account : inquiry.accounts) accounts_[account].asked_in = round_;
  for (const auto& [account, groups] : inquiry.groups) {
    accounts_[account].group = groups.size() == 1 ? *groups.begin() : "";
    // A coordinator that has not answered may have a second group.
    accounts_[account].is_certain = groups.size() == 1 && inquiry.is_complete;
  }
  end_round();
}

void ZoneAccounts::end_round() {
  const TimePoint now = options_.clock->now();
  MutexLock lock(mutex_);
  for (Account& account : accounts_) {
    if (!account.is_certain && account.asked_in == 0) continue;  // its question did not fit into this round
    const bool is_closed = account.reader->is_closed;
    const ZoneBytes bytes = account.unbooked();
    if (bytes != ZoneBytes()) totals_.add(account.group, account.reader->client_id, bytes, now);
    for (const Locality locality : kLocalities) account.booked[locality] += bytes[locality];
    if (is_closed) account.reader = nullptr;
  }
  std::erase_if(accounts_, [](const Account& account) { return account.reader == nullptr; });
  totals_.expire(now);
  options_.loop->run_after(kRoundPause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->begin_round();
  });
}

}  // namespace millrace::zones
