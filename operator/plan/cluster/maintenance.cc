#include "operator/plan/cluster/maintenance.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>

#include "operator/desired/metadata.h"
#include "operator/desired/names.h"

namespace millrace::plan {

namespace {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::sys_days;
using std::chrono::sys_time;

constexpr std::array<std::string_view, 7> kDays{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};

bool begins_on(const api::MaintenanceWindow& window, sys_days day) {
  const std::string_view name = kDays.at(std::chrono::weekday(day).c_encoding());
  return !window.days || std::find(window.days->begin(), window.days->end(), name) != window.days->end();
}

// Of "02:00".
minutes time_of_day(const std::string& text) {
  return hours(std::stoi(text.substr(0, 2))) + minutes(std::stoi(text.substr(3, 2)));
}

// "Sat 2026-12-26 02:00 UTC".
std::string text_of(int64_t time_ms) {
  const std::time_t seconds = time_ms / 1000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 40> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a %Y-%m-%d %H:%M UTC", &parts)};
}

}  // namespace

std::optional<int64_t> next_window(const std::vector<api::MaintenanceWindow>& windows, int64_t now_ms) {
  const sys_time<milliseconds> now{milliseconds(now_ms)};
  const sys_days today = std::chrono::floor<days>(now);
  std::optional<int64_t> next;
  for (const api::MaintenanceWindow& window : windows) {
    for (sys_days day = today - days(1); day <= today + days(7); day += days(1)) {
      if (!begins_on(window, day)) continue;
      const sys_time<milliseconds> begin = day + time_of_day(window.start);
      if (begin <= now && now < begin + hours(window.hours)) return std::nullopt;
      const int64_t begin_ms = begin.time_since_epoch().count();
      if (begin > now) next = std::min(next.value_or(begin_ms), begin_ms);
    }
  }
  return next;
}

std::optional<Block> postpone_restarts(const api::KafkaCluster& cluster, std::string_view wanted_hash,
                                       ClusterObserved& observed) {
  const std::optional<int64_t> begin = next_window(cluster.maintenance_windows, observed.now_ms);
  if (!begin) return std::nullopt;
  const std::string restart = cluster.object.annotation(desired::kRestart);
  const std::string log_from = cluster.object.annotation(desired::kLogFrom);
  const std::string replicas = std::to_string(desired::replicas_by_default(cluster.replicas));
  const auto can_wait = [&](const PodFacts& pod) {
    return pod.template_hash != wanted_hash && pod.is_ready && !pod.is_deleting && pod.restart == restart &&
           pod.log_from == log_from && pod.default_replicas == replicas;
  };
  const auto count = std::ranges::count_if(observed.pods, can_wait);
  if (count == 0) return std::nullopt;
  for (PodFacts& pod : observed.pods) pod.waits_for_window = pod.waits_for_window || can_wait(pod);
  return Block{"MaintenanceWindow", "KafkaCluster " + cluster.name,
               std::to_string(count) +
                   (count == 1 ? " broker waits for its restart" : " brokers wait for their restarts") +
                   " until the maintenance window that begins on " + text_of(*begin) +
                   ". To restart now, set annotation " + std::string(desired::kRestart) + " to a new value"};
}

}  // namespace millrace::plan
