#pragma once

#include <optional>

#include "broker/kafka_client/client.h"
#include "operator/controller/reconcile/mirror_memory.h"
#include "operator/plan/mirrors/mirror_report.h"

namespace millrace::controller {

// Follows spec.promotion during one pass over a KafkaMirror, and carries out each request at most once. A second
// promotion could take the topics from the other cluster of a standby pair, and the brokers cannot tell it from the
// first. Therefore:
//
// - A request counts only if its number is higher than the one in the status, and if the resource had a status before.
// - The status says Waiting before the first call.
// - Only the process that wrote that, and has seen the answer to every call, asks again.
class MirrorPromotion {
 public:
  // The arguments must outlive this object.
  MirrorPromotion(const api::KafkaMirror& mirror, PromotionMemory& memory, const Clock& clock);

  // Ends a request whose outcome this process has missed. Call it with the first report of the pass; null: no mirror.
  void settle(const plan::MirrorReport* report);
  bool is_due() const;
  // Returns whether the status has changed. It must then be written before ask().
  bool begin();
  void ask(admin::Client& kafka, const plan::MirrorReport& report);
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
  // Counts the requested topics whose state satisfies the predicate.
  size_t count(const plan::MirrorReport& report, bool (*has_state)(std::string_view)) const;
  void enter(const char* phase, const std::string& message);

  const api::KafkaMirror& mirror_;
  PromotionMemory& memory_;
  const Clock& clock_;
  const std::optional<api::PromotionStatus> before_;
  std::optional<api::PromotionStatus> status_;
};

}  // namespace millrace::controller
