#include "operator/plan/mirrors/mirror_report.h"

#include "broker/base/printable.h"
#include "broker/protocol/mirror_api.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {
namespace {

namespace state = protocol::mirror_state;

int64_t rounded_lag_seconds(int64_t lag_ms) {
  constexpr int64_t kHourMs = 3'600'000;
  for (const int64_t seconds : {10, 30, 60, 300, 900}) {
    if (lag_ms <= seconds * 1000) return seconds;
  }
  return ((lag_ms - 1) / kHourMs + 1) * 3600;
}

std::vector<std::string> problems_of_topics(const MirrorReport& mirror, std::string_view in_state) {
  std::vector<std::string> problems;
  for (const auto& topic : mirror.topics) {
    if (topic.state != in_state) continue;
    problems.push_back("topic " + topic.name + ": " + (topic.problem.empty() ? topic.state : topic.problem));
  }
  return problems;
}

}  // namespace

ConfigValues properties_of(const MirrorReport& mirror) {
  ConfigValues properties;
  for (const auto& one : mirror.properties) properties[one.name] = one.value;
  return properties;
}

bool is_copy(std::string_view topic_state) {
  return topic_state != state::kPromoted && topic_state != state::kReadOnly && topic_state != state::kSkipped &&
         topic_state != state::kDeleted;
}

bool is_starting(const MirrorReport& mirror) {
  return mirror.state == state::kCopying && !mirror.knows_topics && mirror.topics.empty();
}

void add_mirror_facts(const MirrorReport& mirror, api::KafkaMirrorStatus& status) {
  status.state = mirror.state;
  if (!mirror.source_cluster_id.empty()) status.source_cluster_id = mirror_message({mirror.source_cluster_id});
  int32_t topics = 0, promoted = 0;
  for (const auto& topic : mirror.topics) {
    if (topic.state != state::kSkipped && topic.state != state::kDeleted) ++topics;
    if (topic.state == state::kPromoted) ++promoted;
  }
  status.topics = topics;
  status.promoted_topics = promoted;
  if (mirror.lag_ms >= 0 && promoted < topics) status.lag_seconds = rounded_lag_seconds(mirror.lag_ms);
}

Condition mirror_readiness(const MirrorReport& mirror, bool is_paused) {
  if (is_paused) return ready("Paused");
  if (mirror.state == state::kPaused) {
    return stalled(
        "PausedByCommand",
        "the mirror was paused outside the operator. To continue, run: millrace mirror resume " + mirror.name);
  }
  if (mirror.state == state::kUnreachable) return waiting("SourceUnreachable", mirror_message(mirror.problems));
  if (mirror.state == state::kHalted) {
    const std::vector<std::string> halts = problems_of_topics(mirror, state::kHalted);
    return stalled("Halted", mirror_message(halts.empty() ? mirror.problems : halts));
  }
  if (is_starting(mirror)) return waiting("Starting", "the brokers have not listed the topics of the source yet");
  return ready(mirror.state);
}

std::optional<Condition> mirror_warning(const MirrorReport& mirror) {
  const auto warning = [](const char* reason, const std::vector<std::string>& texts) {
    return Condition{std::string(kWarning), ConditionStatus::yes, reason, mirror_message(texts)};
  };
  std::vector<std::string> written, notes;
  for (const auto& topic : mirror.topics) {
    if (topic.records_at_source > 0) {
      written.push_back("topic " + topic.name + " has records at the source that were not copied before its promotion");
    }
    for (const std::string& note : topic.notes) notes.push_back("topic " + topic.name + ": " + note);
  }
  if (!written.empty()) {
    written.insert(written.begin(), "a producer may still use the source");
    return warning("RecordsAtSource", written);
  }
  if (const auto skipped = problems_of_topics(mirror, state::kSkipped); !skipped.empty()) {
    return warning("TopicsSkipped", skipped);
  }
  const bool are_in_ready = mirror.state == state::kUnreachable || mirror.state == state::kHalted;
  if (!mirror.problems.empty() && !are_in_ready) return warning("MirrorProblems", mirror.problems);
  if (!notes.empty()) return warning("RecordsNotInCopy", notes);
  return std::nullopt;
}

std::string mirror_message(const std::vector<std::string>& texts) {
  constexpr size_t kBytesMax = 900;
  std::string message;
  size_t used = 0;
  for (; used < texts.size() && message.size() < kBytesMax; ++used) {
    message.append(used == 0 ? "" : "; ").append(printable(texts[used]));
  }
  if (message.size() > kBytesMax) {
    size_t end = kBytesMax;
    while (end > 0 && character_bytes(std::string_view(message).substr(end)) == 0) --end;
    message.resize(end);
    message += "...";
  }
  return used == texts.size() ? message : message + " (and " + std::to_string(texts.size() - used) + " more)";
}

}  // namespace millrace::plan
