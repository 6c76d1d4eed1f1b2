#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/plan/observed.h"
#include "operator/plan/steps.h"

namespace millrace::plan {

enum class ConditionStatus : uint8_t { yes, no, unknown };

struct Condition {
  std::string type;
  ConditionStatus status = ConditionStatus::unknown;
  std::string reason;       // one word in CamelCase, for programs
  std::string message;      // for people: the state, and what to do
  bool needs_user = false;  // the state lasts until the user changes something

  friend bool operator==(const Condition&, const Condition&) = default;
};

// The condition Ready. A stalled resource needs its user.
inline Condition ready(std::string reason, std::string message = {}) {
  return {"Ready", ConditionStatus::yes, std::move(reason), std::move(message)};
}
inline Condition waiting(std::string reason, std::string message) {
  return {"Ready", ConditionStatus::no, std::move(reason), std::move(message)};
}
inline Condition stalled(std::string reason, std::string message) {
  return {"Ready", ConditionStatus::no, std::move(reason), std::move(message), true};
}

// A rule that blocks the next step, and the object that it is about.
struct Block {
  std::string rule;
  std::string object;
  std::string message;
  int64_t since_ms = -1;  // -1: since the status first reported the block

  friend bool operator==(const Block&, const Block&) = default;
};

// A recommended number of brokers.
struct Advice {
  int32_t replicas = 0;
  std::string reason;
  int64_t since_ms = -1;     // when the recommendation became higher, lower or equal to the current number
  bool is_for_load = false;  // more brokers help only if they can take over CPU or network load
  bool is_saturated = false;
};

// A Kubernetes Event about the object.
struct Note {
  bool is_warning = false;
  std::string reason;
  std::string message;
  // Other notes are written after all steps have succeeded, so a crash or a failed step loses them.
  bool precedes_steps = false;
};

// "about 40 s", "about 12 min", "about 3 h". The time is rounded up coarsely, so that a status that contains it does
// not change every second.
std::string about(std::chrono::milliseconds time);

// The next steps for one object. The operator carries out the steps in order until one fails; controller/execute.h
// names exceptions. Then it observes the object and plans again. Without steps, the conditions and the status
// describe the current state.
//
// If `ask` is set, the operator first asks that question and plans again with the answer, before it carries out any
// step. There is at most one question in a reconciliation.
struct Plan {
  std::optional<Question> ask;
  std::vector<Step> steps;
  std::vector<Condition> conditions;  // Ready is the first. Without any, the status stays, and a deletion ends.
  std::optional<Advice> advice;       // set if the specification has spec.autoscaling
  std::optional<Condition> warning;   // all problems that block nothing
  std::vector<Block> blocked_by;
  std::vector<Note> notes;                   // events about `steps`, written after the steps are done
  std::chrono::milliseconds check_again{0};  // 0: kResync if there are conditions, and otherwise at once
  std::optional<kube::Object> status{};      // without the conditions; none: those fields stay
  std::optional<bool> has_finalizer{};       // none: it stays
  bool is_final = false;                     // The conditions and the status describe the state after the steps.
  std::string revision{};        // of a KafkaCluster: the hash of its pod template, if the plan has needed it
  std::optional<Error> error{};  // The reconciliation counts as failed.
};

// Time until the next look at a state that no watch reports.
inline constexpr std::chrono::milliseconds kCheckSoon{500};
inline constexpr std::chrono::milliseconds kCheckMoves{1'000};  // moves of replicas take long
inline constexpr std::chrono::milliseconds kResync{30'000};

}  // namespace millrace::plan
