#include "operator/controller/kinds/mirror_promotion.h"

#include <algorithm>

#include "broker/kafka_client/error_words.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/mirror_api.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/mirrors/mirror_properties.h"

namespace millrace::controller {
namespace {

constexpr const char* kPending = "Pending";
constexpr const char* kWaiting = "Waiting";
constexpr const char* kCompleted = "Completed";
constexpr const char* kFailed = "Failed";
constexpr const char* kCancelled = "Cancelled";
constexpr const char* kIgnored = "Ignored";
constexpr const char* kInterrupted = "Interrupted";

// While the operator does not watch, the topics may be promoted and taken back. A call is repeated only within these
// times. The shorter one follows a call that has timed out, which may have promoted the topics itself.
constexpr std::chrono::seconds kUnwatchedMax{60};
constexpr std::chrono::seconds kUnwatchedAfterTimeoutMax{15};
constexpr const char* kHowToRetry = ". To promote the topics, raise spec.promotion.id; otherwise remove spec.promotion";

bool is_promoted(std::string_view topic_state) { return topic_state == protocol::mirror_state::kPromoted; }

// Counts the requested topics whose state satisfies the predicate.
size_t count_requested(const api::Promotion& promotion, const plan::MirrorReport& report,
                       bool (*has_state)(std::string_view)) {
  const std::optional<api::PromotedTopics>& wanted = promotion.topics;
  const plan::NamePattern pattern(wanted ? wanted->pattern : "");
  size_t found = 0;
  for (const auto& topic : report.topics) {
    const bool is_wanted = !wanted || std::ranges::count(wanted->names, topic.name) > 0 || pattern.matches(topic.name);
    if (is_wanted && has_state(topic.state)) ++found;
  }
  return found;
}

api::PromotionStatus promotion_in(std::string_view phase, int64_t id, const std::string& message, Timestamp now_ms) {
  api::PromotionStatus status{.id = id, .phase = std::string(phase)};
  if (!message.empty()) status.message = message;
  if (phase == kCompleted) status.completion_time = kube::time_text(now_ms);
  return status;
}

}  // namespace

PromotionMemory PromotionMemory::begin(int64_t id, TimePoint now) { return {.id = id, .ask_by = now + kUnwatchedMax}; }

PromotionMemory ask_for_promotion(admin::Client& kafka, const api::KafkaMirror& mirror,
                                  const plan::MirrorReport& report, const Clock& clock) {
  const api::Promotion& wanted = *mirror.promotion;
  protocol::ManageMirrorsRequest request;
  request.action = static_cast<int8_t>(protocol::MirrorAction::promote);
  request.name = mirror.mirror;
  request.owner = mirror.owner();
  if (wanted.topics) {
    request.topic_names = wanted.topics->names;
    request.topic_pattern = wanted.topics->pattern;
  }
  request.force = wanted.force;
  request.waits = true;
  request.keeps_source = wanted.keep_source;
  const Result<protocol::ManageMirrorsResponse> response = kafka.manage_mirrors(request);

  PromotionMemory memory = response ? PromotionMemory::begin(wanted.id, clock.now()) : PromotionMemory();
  const auto end_in = [&](const char* phase, const std::vector<std::string>& words) {
    memory.outcome = promotion_in(phase, wanted.id, plan::mirror_message(words), clock.wall_ms());
    return memory;
  };
  if (!response) return end_in(kWaiting, {"the brokers have not answered: " + response.error().to_string()});
  const auto code = static_cast<protocol::ErrorCode>(response->error_code);
  std::vector<std::string> obstacles = response->obstacles;
  if (code != protocol::ErrorCode::none) {
    obstacles = {admin::words_of(response->error_code, response->error_message)};
    if (code != protocol::ErrorCode::request_timed_out && code != protocol::ErrorCode::not_controller)
      return end_in(kFailed, obstacles);
    memory.ask_by = clock.now() + kUnwatchedAfterTimeoutMax;
  }
  if (obstacles.empty()) return end_in(kCompleted, response->warnings);
  if (count_requested(wanted, report, plan::is_copy) > 0) return end_in(kWaiting, obstacles);
  // On the primary cluster, the request would otherwise wait until the standby takes over, and then undo that.
  if (count_requested(wanted, report, is_promoted) > 0) return end_in(kCompleted, {});
  return end_in(kFailed, {"the mirror copies none of the requested topics"});
}

MirrorPromotion::MirrorPromotion(const api::KafkaMirror& mirror, const PromotionMemory& memory, Timestamp now_ms)
    : mirror_(mirror),
      memory_(memory),
      now_ms_(now_ms),
      before_(api::promotion_status_of(mirror.object)),
      status_(before_) {
  if (is_in(kWaiting) && memory_.outcome && memory_.outcome->id == status_->id) status_ = memory_.outcome;
  if (mirror.promotion && (!status_ || mirror.promotion->id > status_->id)) {
    status_ = api::PromotionStatus{.id = mirror.promotion->id, .phase = kPending};
    if (!mirror.object.has({"status", "mirrorName"})) {
      enter(kIgnored, "the KafkaMirror was created with this request, which may have been carried out before");
    }
  } else if ((is_in(kPending) || is_in(kWaiting)) && !is_requested()) {
    enter(kCancelled, "the request was removed from the specification");
  }
}

void MirrorPromotion::settle(const plan::MirrorReport* report, TimePoint now) {
  if (!is_requested()) return;
  const bool has_watched = memory_.id == status_->id && now < memory_.ask_by;
  if (!is_in(kInterrupted) && (!is_in(kWaiting) || has_watched)) return;
  if (report != nullptr && count_requested(*mirror_.promotion, *report, plan::is_copy) == 0 &&
      count_requested(*mirror_.promotion, *report, is_promoted) > 0) {
    return enter(kCompleted, "");
  }
  enter(kInterrupted,
        "the operator has missed the outcome of the promotion. Either it has not happened, or the other cluster has "
        "taken the topics back since");
}

bool MirrorPromotion::is_due() const { return is_in(kPending) || is_in(kWaiting); }

bool MirrorPromotion::begin() {
  if (!is_in(kPending)) return false;
  enter(kWaiting, "");
  return true;
}

void MirrorPromotion::fail(const std::string& why) { enter(kFailed, why); }

std::optional<plan::Condition> MirrorPromotion::obstacle() const {
  if (!is_requested()) return std::nullopt;
  const std::string message = status_->message.value_or("");
  if (is_due()) return plan::waiting("Promoting", message);
  if (!is_in(kFailed) && !is_in(kInterrupted)) return std::nullopt;
  return plan::stalled("Promotion" + status_->phase, message + kHowToRetry);
}

std::optional<plan::Condition> MirrorPromotion::warning() const {
  if (!is_requested() || !is_in(kIgnored)) return std::nullopt;
  return plan::Condition{std::string(plan::kWarning), plan::ConditionStatus::yes, "PromotionIgnored",
                         status_->message.value_or("") + kHowToRetry};
}

std::optional<plan::Note> MirrorPromotion::news() const {
  // The other phases have conditions, and so their Events.
  if (!is_in(kCompleted) && !is_in(kCancelled)) return std::nullopt;
  if (before_ && before_->id == status_->id && before_->phase == status_->phase) return std::nullopt;
  const std::string subject = "promotion " + std::to_string(status_->id);
  if (is_in(kCancelled)) return plan::Note{false, "PromotionCancelled", subject + " was cancelled"};
  const std::string remarks = status_->message ? ": " + *status_->message : "";
  return plan::Note{!remarks.empty(), "Promoted", subject + " has made its topics writable" + remarks};
}

void MirrorPromotion::enter(const char* phase, const std::string& message) {
  status_ = promotion_in(phase, status_->id, message, now_ms_);
}

}  // namespace millrace::controller
