#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/handlers/rights.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/produce.h"
#include "broker/replication/partition.h"
#include "broker/server/transaction_gate.h"

namespace millrace::server {

struct Services;

// The part of a Produce request that belongs to a transaction: asks the transaction's coordinator before the first
// write to a partition. Most requests need no question, because their transactions are open in all their partitions.
class ProduceTransaction {
 public:
  using Place = std::pair<size_t, size_t>;  // positions of topic and partition in the request

  ProduceTransaction(const Services& services, const Access& access, const protocol::ProduceRequest& request,
                     int16_t version);

  // The error with which all partitions must be refused; usually none.
  protocol::ErrorCode refusal() const { return refusal_; }
  bool must_ask() const { return !entry_.partitions.empty(); }
  // Calls `done` once, on any thread, after the coordinator's answer. Nothing else may use this object meanwhile.
  void ask(TransactionGate& gate, std::function<void()> done);

  // How to append the batch at `place`, or the error with which to refuse it.
  struct Permit {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    replication::TransactionWrite write;
  };
  Permit permit(const Place& place) const;

 private:
  void consider(const Services& services, const Access& access, const Place& place, const std::string& topic,
                const Uuid& topic_id, const protocol::ProduceRequest& request);

  const bool has_own_epoch_, knows_abortable_;
  protocol::ErrorCode refusal_ = protocol::ErrorCode::none;
  TransactionGate::Entry entry_;
  std::vector<Place> asked_;  // one for each partition of the entry
  std::map<Place, Permit> permits_;
};

}  // namespace millrace::server
