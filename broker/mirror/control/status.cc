// The status of a mirror.
#include <algorithm>
#include <ranges>

#include "broker/base/printable.h"
#include "broker/mirror/control/promotion.h"
#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {
namespace {

namespace states = protocol::mirror_state;
using TopicStatus = Response::TopicStatus;

// A fetch waits for half a second, so an idle partition is confirmed that often.
constexpr int64_t kConfirmedWithinMs = 2'000;

Offset sampled_end(const Watch& watch, const PartitionId& id) {
  const auto found = watch.source_ends.find(id.first);
  const auto index = static_cast<size_t>(id.second.value());
  return found == watch.source_ends.end() || index >= found->second.size() ? kNoOffset : found->second[index];
}

constexpr size_t kNameBytesMax = 255;  // of the names that the source has chosen

void add_to(int64_t& sum, int64_t value) {
  if (value >= 0 && __builtin_add_overflow(std::max<int64_t>(sum, 0), value, &sum)) sum = INT64_MAX;
}

std::string_view state_of(const MirroredTopic& entry, const Mirror& mirror) {
  if (entry.stage == Stage::promoted) return states::kPromoted;
  if (entry.stage == Stage::read_only) return states::kReadOnly;
  if (entry.stage != Stage::copying) return states::kTruncating;
  if (entry.message == MirroredTopic::Message::refuse_writes) return states::kSwitching;
  return mirror.is_paused ? states::kPaused : states::kCopying;
}

void add_promotion(const Watch& watch, const MirroredTopic& entry, TopicStatus& status) {
  status.promoted_ms = entry.promoted_ms;
  if (entry.message == MirroredTopic::Message::follow)
    status.problem = "the source has not learned of the promotion yet";
  if (entry.is_followed && entry.message == MirroredTopic::Message::none) return;
  const auto at_source = watch.source_ends.find(entry.id);
  if (entry.ends.empty() || at_source == watch.source_ends.end()) return;
  for (size_t i = 0; i < at_source->second.size(); ++i) {
    const Offset end = at_source->second[i], copied = i < entry.ends.size() ? entry.ends[i] : Offset{0};
    if (end != kNoOffset) add_to(status.records_at_source, std::max<int64_t>(end.value() - copied.value(), 0));
  }
  if (status.records_at_source <= 0) return;
  status.problem = std::string("the source has records that this cluster lacks; ") +
                   (entry.was_forced ? "they were not copied before the promotion, or " : "") +
                   "a producer still writes there";
}

void add_copy(const Watch& watch, const metadata::TopicImage& topic, bool with_partitions, TopicStatus& status) {
  int64_t offsets = 0;
  for (PartitionIndex index{0}; index.value() < status.partition_count; index = index.next()) {
    const PartitionReport* const report = watch.last_survey->find(topic.id, index);
    Response::PartitionStatus one;
    one.index = index.value();
    one.problem = "its leader has not reported";
    if (report == nullptr && watch.unreported_since)
      one.lag_ms = (watch.context.clock->now() - *watch.unreported_since) / std::chrono::milliseconds(1);
    if (report != nullptr) {
      const Lag lag = lag_of(watch, {topic.id, index}, *report);
      one.log_start = report->log_start.value();
      one.end = report->high_watermark.value();
      one.source_end = std::max(report->source_end, sampled_end(watch, {topic.id, index})).value();
      one.lag_ms = lag.ms;
      one.is_halted = report->halt != Halt::none;
      one.problem = report->problem;
      add_to(status.lag_records, lag.offsets);
      add_to(status.size_bytes, static_cast<int64_t>(report->bytes));
      add_to(offsets, report->local_offsets);
    }
    status.lag_ms = std::max(status.lag_ms, one.lag_ms);
    if (!one.problem.empty() && (status.problem.empty() || (one.is_halted && status.state != states::kHalted)))
      status.problem = "partition " + std::to_string(one.index) + ": " + one.problem;
    if (one.is_halted) status.state = states::kHalted;
    if (with_partitions || one.is_halted) status.partitions.push_back(std::move(one));
  }
  if (status.lag_records == 0) status.lag_bytes = 0;
  if (status.lag_records <= 0 || offsets == 0) return;
  const double bytes =
      static_cast<double>(status.lag_records) * static_cast<double>(status.size_bytes) / static_cast<double>(offsets);
  status.lag_bytes = static_cast<int64_t>(std::min(bytes, 1e18));
}

TopicStatus topic_status(const Watch& watch, const metadata::ClusterImage& image, const Mirror& mirror,
                         const MirroredTopic& entry, bool with_partitions) {
  TopicStatus status;
  status.name = entry.name;
  status.notes = entry.notes;
  status.state = states::kDeleted;
  const metadata::TopicImage* const topic = image.find_topic(entry.id);
  if (topic == nullptr && entry.message == MirroredTopic::Message::follow) {
    status.problem =
        "the source may still accept writes to this deleted topic; if it is running, delete the topic there too, or "
        "upgrade it";
  }
  if (topic == nullptr) return status;
  status.state = state_of(entry, mirror);
  status.partition_count = static_cast<int32_t>(topic->partitions.size());
  if (const auto note = watch.new_notes.find(entry.id); note != watch.new_notes.end())
    status.notes.push_back(note->second);
  if (const auto found = watch.left_out.find(entry.name); found != watch.left_out.end())
    status.left_out = found->second;
  if (watch.narrowed_acls.contains(entry.name)) {
    status.left_out.emplace_back(
        "ACLs with a wildcard or prefix that covers other topics of this cluster: they are copied only for this topic");
  }
  if (const auto found = watch.topic_problems.find(entry.id); found != watch.topic_problems.end())
    status.problem = found->second;
  if (entry.stage == Stage::promoted) add_promotion(watch, entry, status);
  if (entry.stage == Stage::copying) add_copy(watch, *topic, with_partitions, status);
  if (entry.stage == Stage::truncating)
    status.problem = entry.cuts_by_epoch ? "it waits for its in-sync replicas" : "it waits for all its replicas";
  return status;
}

void add_applications(const Watch& watch, const metadata::ClusterImage& image, Response::MirrorStatus& status) {
  constexpr size_t kApplicationsMax = 200, kTopicBytesMax = 256 << 10;
  size_t topic_bytes = 0;  // of all applications; each still names one topic
  const auto add = [&](const char* kind, std::string name, const std::set<Uuid>& topics,
                       std::vector<std::string> clients) {
    Response::SourceApplication application{kind, std::move(name), {}, std::move(clients)};
    for (const Uuid& id : topics) {
      const metadata::TopicImage* const topic = image.find_topic(id);
      if (topic == nullptr || (topic_bytes > kTopicBytesMax && !application.topics.empty())) continue;
      topic_bytes += topic->name.size();
      application.topics.push_back(topic->name);
    }
    std::sort(application.topics.begin(), application.topics.end());
    if (status.applications.size() < kApplicationsMax) status.applications.push_back(std::move(application));
  };
  for (const auto& [name, group] : watch.groups) {
    std::set<Uuid> topics;
    bool is_copied = false;
    for (const auto& [id, position] : group.positions) {
      topics.insert(id.first);
      is_copied = is_copied || position.copied || position.held;
      if (position.held) ++status.offsets_held_back;
    }
    if (is_copied) ++status.groups;
    if (group.is_active(watch.context.clock->now()))
      add("group", printable(name.substr(0, kNameBytesMax)), topics,
          group.has_members ? group.clients : std::vector<std::string>());
  }
  std::map<ProducerId, std::set<Uuid>> producers;
  for (const auto& [id, reports] : watch.last_survey->topics) {
    for (const auto& each : reports) {
      for (const ProducerId producer : each.second.producers) producers[producer].insert(id);
    }
  }
  for (const auto& [producer, topics] : producers) add("producer", name_of(watch, producer), topics, {});
}

void add_lifted_denials(const Watch& watch, const metadata::ClusterImage& image, Response::MirrorStatus& status) {
  for (const metadata::Acl& acl : watch.lifted_denials) {
    if (!image.acls || image.acls->all.find(acl) == nullptr) continue;
    add_bounded(status.notes,
                message_of({Errc::io, "The source has lifted a deny rule that stays here: " + acl.to_string()}));
  }
}

// The source's own growth counts, so the time follows from how fast the lag shrinks.
int64_t time_left_ms(const Watch& watch, const Response::MirrorStatus& status) {
  if (status.lag_bytes == 0 || (status.lag_ms >= 0 && status.lag_ms < kConfirmedWithinMs && status.lag_records >= 0))
    return 0;
  auto rate = static_cast<double>(status.bytes_per_second);
  if (watch.lag_history.size() > 3) {
    const auto& [then, before] = watch.lag_history.front();
    const double span = std::chrono::duration<double>(watch.lag_history.back().first - then).count();
    const double bytes_of_offset =
        static_cast<double>(status.lag_bytes) / static_cast<double>(std::max<int64_t>(status.lag_records, 1));
    rate = std::min(rate, static_cast<double>(before - watch.lag_history.back().second) * bytes_of_offset / span);
  }
  return status.lag_bytes < 0 || rate < 1
             ? -1
             : static_cast<int64_t>(std::min(1000 * static_cast<double>(status.lag_bytes) / rate, 1e15));
}

std::string_view state_of(const Watch& watch, const Mirror& mirror, const std::vector<TopicStatus>& topics) {
  const auto has = [&](std::string_view state) {
    return std::any_of(topics.begin(), topics.end(),
                       [state](const TopicStatus& topic) { return topic.state == state; });
  };
  const bool copies = has(states::kCopying) || has(states::kSwitching) || has(states::kTruncating);
  if (!copies && !has(states::kHalted) && !has(states::kPaused) && has(states::kPromoted) && mirror.is_finished)
    return states::kPromoted;
  if (mirror.is_paused) return states::kPaused;
  if (has(states::kHalted) || (watch.source_failure && watch.source_failure->code == Errc::cluster_mismatch))
    return states::kHalted;
  if (watch.source_failure) return states::kUnreachable;
  return copies || (!watch.knows_topics && !mirror.is_finished) ? states::kCopying : states::kIdle;
}

}  // namespace

std::vector<std::string> deleted_copies(const metadata::ClusterImage& image, std::string_view mirror,
                                        const Selection& topics) {
  std::vector<std::string> warnings;
  for (const MirroredTopic* const entry : topics_of(image, mirror)) {
    if (entry->stage == Stage::copying && topics.has(entry->name) && image.find_topic(entry->name) == nullptr)
      warnings.push_back("Topic " + entry->name + " is left out, because its copy was deleted.");
  }
  return warnings;
}

void shorten(Response::MirrorStatus& status, size_t bytes) {
  // Readers limit the memory of a decoded response, which can be many times its size on the wire.
  constexpr size_t kOverheadBytes = 64;  // of the allocations of one element
  const auto size_of = [](const auto& element, const std::string& text) {
    return sizeof(element) + text.size() + kOverheadBytes;
  };
  bool is_cut = false;
  const auto is_too_much = [&](size_t more) {
    is_cut = is_cut || more > bytes;
    if (!is_cut) bytes -= more;
    return is_cut;
  };
  const auto cut = [&](std::vector<std::string>& texts) {
    std::erase_if(texts, [&](const std::string& text) { return is_too_much(size_of(text, text)); });
  };
  const bool is_of_tenant = std::ranges::any_of(
      status.properties, [](const auto& one) { return one.name == protocol::mirror_property::kTenantPrefixes; });
  std::erase_if(status.topics, [&](const TopicStatus& topic) {
    return is_too_much(size_of(topic, topic.name)) && (is_of_tenant || topic.state == states::kSkipped);
  });
  for (TopicStatus& topic : status.topics) {
    if (!topic.problem.empty() && is_too_much(topic.problem.size() + kOverheadBytes)) topic.problem = "(left out)";
  }
  for (TopicStatus& topic : status.topics) {
    std::erase_if(topic.partitions, [&](const auto& one) { return is_too_much(size_of(one, one.problem)); });
    cut(topic.notes);
    cut(topic.left_out);
  }
  for (Response::SourceApplication& application : status.applications) {
    cut(application.topics);
    cut(application.clients);
  }
  std::erase_if(status.applications, [&](const auto& one) { return is_too_much(size_of(one, one.name)); });
  if (is_cut) status.notes.emplace_back("This status is too large, so some topics or details are left out.");
}

Lag lag_of(const Watch& watch, const PartitionId& id, const PartitionReport& report) {
  // The partition was added here while this cluster was the primary.
  if (const auto ends = watch.source_ends.find(id.first);
      ends != watch.source_ends.end() && static_cast<size_t>(id.second.value()) >= ends->second.size() &&
      report.source_end == kNoOffset)
    return {0, 0};
  const Offset sampled = sampled_end(watch, id), end = std::max(report.source_end, sampled);
  if (end == kNoOffset) return {-1, report.incomplete_ms};
  const int64_t offsets =
      std::max<int64_t>(end.value() - std::max(report.high_watermark, report.source_start).value(), 0);
  const bool is_confirmed = (report.is_checked && report.incomplete_ms < kConfirmedWithinMs) ||
                            (sampled != kNoOffset && !watch.source_failure);
  return {offsets, offsets == 0 && is_confirmed ? 0 : report.incomplete_ms};
}

Response::MirrorStatus status_of(const Watch& watch, const metadata::ClusterImage& image, bool with_partitions) {
  const Mirror& mirror = *find_mirror(image, watch.name);
  Response::MirrorStatus status;
  status.name = mirror.name;
  status.owner = mirror.owner;
  for (const auto& [name, value] : mirror.properties) status.properties.push_back({name, value});
  status.source_cluster_id = mirror.source_cluster;
  status.knows_topics = watch.knows_topics || mirror.is_finished;
  if (watch.source_failure) status.problems.push_back(message_of(*watch.source_failure));
  status.lacks_settings = watch.source_failure && watch.lacks_settings;
  for (const auto& each : watch.problems) status.problems.push_back(each.second);
  for (const metadata::Acl& acl : revoked_acls(image, mirror)) {
    status.revoked_acls.push_back({static_cast<int8_t>(acl.type), acl.name, static_cast<int8_t>(acl.pattern()),
                                   acl.principal, acl.host, static_cast<int8_t>(acl.operation)});
  }
  bool is_left_read_only = false;
  for (const MirroredTopic* const entry : topics_of(image, watch.name)) {
    constexpr int64_t kSwitchMaxMs = 60'000;
    if (entry->stage == Stage::read_only && image.find_topic(entry->id) != nullptr &&
        watch.context.clock->wall_ms() - entry->since_ms > kSwitchMaxMs && !std::exchange(is_left_read_only, true))
      status.problems.emplace_back(
          "topics have been read-only for over a minute, because the standby has not finished its switch");
    if (entry->stage != Stage::receiving)
      status.topics.push_back(topic_status(watch, image, mirror, *entry, with_partitions));
  }
  // The source chooses these names.
  constexpr size_t kSkippedMax = 1'000;
  if (watch.skipped.size() > kSkippedMax)
    status.problems.push_back(std::to_string(watch.skipped.size()) +
                              " topics are skipped, and only the first are listed");
  for (const auto& [name, why] : watch.skipped | std::views::take(kSkippedMax)) {
    // The list is a moment old, and the topic may have become a copy since.
    const metadata::TopicImage* const here = image.find_topic(name);
    const MirroredTopic* const entry = here == nullptr ? nullptr : find_mirrored(image, here->id);
    if (entry != nullptr && entry->mirror == mirror.name) continue;
    TopicStatus& topic = status.topics.emplace_back();
    topic.name = printable(name.substr(0, kNameBytesMax));
    topic.state = states::kSkipped;
    topic.problem = why.substr(0, 4 * kNameBytesMax);
  }
  for (const TopicStatus& topic : status.topics) {
    add_to(status.lag_records, topic.lag_records);
    add_to(status.lag_bytes, topic.lag_bytes);
    status.lag_ms = std::max(status.lag_ms, topic.lag_ms);
  }
  if (status.lag_records > 0 && status.lag_bytes == 0) status.lag_bytes = -1;
  for (const auto& each : watch.throughputs) add_to(status.bytes_per_second, each.second.bytes_per_second);
  status.time_left_ms = time_left_ms(watch, status);
  status.state = state_of(watch, mirror, status.topics);
  add_applications(watch, image, status);
  add_lifted_denials(watch, image, status);
  return status;
}

}  // namespace millrace::mirror
