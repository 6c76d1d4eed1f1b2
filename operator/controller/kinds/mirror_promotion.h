#pragma once

#include <optional>

#include "broker/base/clock.h"
#include "broker/kafka_client/client.h"
#include "operator/api/kafka_mirror.h"
#include "operator/plan/mirrors/mirror_report.h"
#include "operator/plan/plan.h"

namespace millrace::controller {

// What only this process knows about the latest promotion of a KafkaMirror.
struct PromotionMemory {
  int64_t id = 0;                                 // the promotion for which no call has gone unanswered
  TimePoint ask_by{};                             // after this time, too much may have happened since the last answer
  std::optional<api::PromotionStatus> outcome{};  // of the last call

  static PromotionMemory begin(int64_t id, TimePoint now);
};

// The status must say Waiting before this call.
PromotionMemory ask_for_promotion(admin::Client& kafka, const api::KafkaMirror& mirror,
                                  const plan::MirrorReport& report, const Clock& clock);

// Follows spec.promotion of a KafkaMirror, and carries out each request at most once. A second
// promotion could take the topics from the other cluster of a standby pair, and the brokers cannot tell it from the
// first. Therefore:
//
// - A request counts only if its number is higher than the one in the status, and if the resource had a status before.
// - The status says Waiting before the first call.
// - Only the process that wrote that, and has seen the answer to every call, asks again.
class MirrorPromotion {
 public:
  // The arguments must outlive this object.
  MirrorPromotion(const api::KafkaMirror& mirror, const PromotionMemory& memory, Timestamp now_ms);

  // Ends a request whose outcome this process has missed. Call it with the first report of the pass; null: no mirror.
  void settle(const plan::MirrorReport* report, TimePoint now);
  bool is_due() const;
  // Returns whether the status has changed.
  bool begin();
  void fail(const std::string& why);

  const std::optional<api::PromotionStatus>& status() const { return status_; }
  // The condition Ready, if the request keeps the resource from being ready.
  std::optional<plan::Condition> obstacle() const;
  std::optional<plan::Condition> warning() const;
  // The Event about what has changed since the pass began.
  std::optional<plan::Note> news() const;

 private:
  bool is_in(std::string_view phase) const { return status_ && status_->phase == phase; }
  bool is_requested() const { return status_ && mirror_.promotion && mirror_.promotion->id == status_->id; }
  void enter(const char* phase, const std::string& message);

  const api::KafkaMirror& mirror_;
  const PromotionMemory& memory_;
  const Timestamp now_ms_;
  const std::optional<api::PromotionStatus> before_;
  std::optional<api::PromotionStatus> status_;
};

}  // namespace millrace::controller
