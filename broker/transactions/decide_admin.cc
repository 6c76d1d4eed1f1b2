#include <algorithm>
#include <array>

#include "broker/transactions/decisions.h"

namespace millrace::transactions {
namespace {

// Names of states that a filter may have. No id stays in the last two, but Kafka knows them.
constexpr std::array<std::string_view, 8> kStateNames{"Empty",        "Ongoing",          "PrepareCommit",
                                                      "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                      "Dead",         "PrepareEpochFence"};

template <class Items, class Item>
bool contains(const Items& items, const Item& item) {
  return std::find(items.begin(), items.end(), item) != items.end();
}

bool is_listed(const std::string& id, const Transaction& transaction, const ListCommand& command, Timestamp now_ms) {
  if (!command.states.empty() && !contains(command.states, to_string(transaction.state))) return false;
  if (!command.producers.empty() && !contains(command.producers, transaction.producer)) return false;
  const bool has_start = transaction.started_at != kNoTimestamp;
  if (command.duration_min_ms >= 0 && has_start && now_ms - transaction.started_at <= command.duration_min_ms) {
    return false;
  }
  return !command.ids || command.ids->matches(id);
}

// Only with KIP-890 does an epoch tell which transaction a commit belongs to.
Fate fate_of(const SoughtTransaction& sought, const Transaction& known) {
  const bool has_ended =
      known.client_version >= kRaisesEpoch && was_just_replaced(known, sought.producer, sought.epoch);
  if (has_ended && known.state == TransactionState::complete_commit) return Fate::committed;
  if (sought.producer != known.producer) return Fate::unknown;
  const auto topic = known.partitions.find(sought.topic);
  const bool has_partition = topic != known.partitions.end() && topic->second.contains(sought.partition);
  if (has_partition && (is_prepared(known.state) || known.epoch <= sought.epoch)) return Fate::awaits_marker;
  if (known.client_version < kRaisesEpoch) return Fate::unknown;
  // The coordinator may have lost the record that added the partition to its current transaction.
  if (known.state == TransactionState::ongoing && known.epoch == sought.epoch) return Fate::awaits_marker;
  return has_ended && is_prepared(known.state) ? Fate::awaits_marker : Fate::unknown;
}

}  // namespace

TransactionDecision<TransactionDescription> decide_describe(const Transactions& state, const std::string& id) {
  const Transaction* const known = state.find(id);
  if (known != nullptr) return just(TransactionDescription{.id = id, .transaction = *known});
  return just(TransactionDescription{.error = protocol::ErrorCode::transactional_id_not_found, .id = id});
}

TransactionDecision<ListReply> decide_list(const Transactions& state, const ListCommand& command, machine::Now now) {
  ListReply reply;
  for (const auto& [id, entry] : state.all()) {
    const Transaction& transaction = entry.transaction;
    if (!is_listed(id, transaction, command, now.wall_ms)) continue;
    reply.transactions.push_back({.id = id, .producer = transaction.producer, .state = transaction.state});
  }
  return just(std::move(reply));
}

TransactionDecision<FatesReply> decide_fates(const Transactions& state, const std::vector<SoughtTransaction>& sought) {
  std::multimap<ProducerId, size_t> places;
  for (size_t i = 0; i < sought.size(); ++i) places.emplace(sought[i].producer, i);
  FatesReply reply{.fates = std::vector(sought.size(), Fate::unknown)};
  for (const auto& [id, entry] : state.all()) {
    for (const ProducerId producer : {entry.transaction.producer, entry.transaction.previous_producer}) {
      const auto [first, last] = places.equal_range(producer);
      for (auto at = first; at != last; ++at)
        reply.fates[at->second] = std::max(reply.fates[at->second], fate_of(sought[at->second], entry.transaction));
    }
  }
  return just(std::move(reply));
}

std::vector<std::string> unknown_states(const std::vector<std::string>& names) {
  std::vector<std::string> unknown;
  std::copy_if(names.begin(), names.end(), std::back_inserter(unknown),
               [](const std::string& name) { return !contains(kStateNames, name); });
  return unknown;
}

}  // namespace millrace::transactions
