#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "broker/metadata/commands/commands.h"
#include "broker/protocol/error_code.h"
#include "broker/server/quota_bucket.h"
#include "broker/server/request_context.h"

namespace millrace::server::handlers {

// Charges the partitions that one request creates or deletes to controller_mutation_rate (KIP-599). It charges them
// before the controller decides, so that concurrent requests cannot spend the same allowance. Used by one thread at a
// time.
class MutationCharge {
 public:
  // `may_refuse`: the client retries refused topics. Other clients only pause after the request.
  MutationCharge(const RequestContext& context, bool may_refuse)
      : bucket_(context.quota ? context.quota->mutations : nullptr), may_refuse_(may_refuse) {}

  // Returns false if the topic must be refused. A topic that appears twice gets the same answer twice.
  bool admit(const std::string& topic, int64_t partitions) {
    if (!bucket_ || partitions <= 0) return true;
    const auto [entry, is_new] = charged_.try_emplace(topic, static_cast<double>(partitions));
    if (is_new && !may_refuse_) bucket_->take(entry->second);
    if (is_new && may_refuse_) {
      if (refused_for_ == Throttle::zero()) refused_for_ = bucket_->take_unless_throttled(entry->second);
      if (refused_for_ > Throttle::zero()) entry->second = 0;
    }
    return entry->second > 0;
  }
  // The same for new partitions. A number that the controller will refuse costs nothing.
  bool admit_new(const std::string& topic, int64_t partitions) {
    return partitions > metadata::kPartitionsPerCommandMax || admit(topic, partitions);
  }
  // Returns the charge for a topic, unless the change may have happened in spite of the error.
  void failed(const std::string& topic, const Error& why) {
    if (why.code == Errc::timed_out || why.code == Errc::outcome_unknown) return;
    if (const auto entry = charged_.extract(topic)) bucket_->give_back(entry.mapped());
  }
  // The same for a reply of the controller that has a name and an outcome for each topic.
  template <class Outcomes>
  void settle(const Result<Outcomes>& reply) {
    if (!reply) {
      for (const auto& [topic, partitions] : std::map(charged_)) failed(topic, reply.error());
      return;
    }
    for (const auto& [topic, outcome] : reply->topics) {
      if (!outcome) failed(topic, outcome.error());
    }
  }
  int32_t throttle_time_ms() {
    return static_cast<int32_t>((may_refuse_ || charged_.empty() ? refused_for_ : bucket_->throttle()).count());
  }

  // Sets the error of a refused topic in a response.
  static void refuse(auto& item) {
    item.error_code = protocol::wire(protocol::ErrorCode::throttling_quota_exceeded);
    item.error_message = "the quota controller_mutation_rate is used up";
  }

 private:
  const std::shared_ptr<QuotaBucket> bucket_;
  const bool may_refuse_;
  std::map<std::string, double> charged_;  // 0: refused
  Throttle refused_for_{};
};

}  // namespace millrace::server::handlers
