#include "cli/mirrors/mirror_view.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/base/strings.h"
#include "broker/protocol/mirror_api.h"
#include "cli/output/text.h"
#include "cli/output/units.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {
namespace {

using MirroredTopic = protocol::ManageMirrorsResponse::TopicStatus;

std::string known_number(int64_t value) { return value < 0 ? "" : std::to_string(value); }
std::string known_size(int64_t bytes) { return bytes < 0 ? "" : size_cell(static_cast<double>(bytes)); }
std::string lag_seconds(int64_t ms) { return ms < 0 ? "" : decimal_text(static_cast<double>(ms) / 1000, 1) + "s"; }

// Rounds down, so that 100% means that nothing is left.
std::string copied_share(int64_t size_bytes, int64_t lag_bytes) {
  if (size_bytes < 0 || lag_bytes < 0) return "";
  if (lag_bytes == 0) return "100%";
  const auto size = static_cast<double>(size_bytes);
  return std::to_string(std::min(99, static_cast<int>(100 * size / (size + static_cast<double>(lag_bytes))))) + "%";
}

std::string property_of(const MirrorStatus& mirror, std::string_view name) {
  for (const auto& property : mirror.properties) {
    if (property.name == name) return property.value;
  }
  return "";
}

nlohmann::json mirrored_topic_json(const MirroredTopic& topic) {
  nlohmann::json partitions = nlohmann::json::array();
  for (const auto& partition : topic.partitions) {
    partitions.push_back({{"index", partition.index},
                          {"logStart", partition.log_start},
                          {"end", partition.end},
                          {"sourceEnd", partition.source_end},
                          {"lagMs", partition.lag_ms},
                          {"isHalted", partition.is_halted},
                          {"problem", partition.problem}});
  }
  return {{"name", topic.name},
          {"state", topic.state},
          {"problem", topic.problem},
          {"notes", topic.notes},
          {"leftOut", topic.left_out},
          {"partitionCount", topic.partition_count},
          {"sizeBytes", topic.size_bytes},
          {"lagRecords", topic.lag_records},
          {"lagBytes", topic.lag_bytes},
          {"lagMs", topic.lag_ms},
          {"promotedMs", topic.promoted_ms},
          {"recordsAtSource", topic.records_at_source},
          {"partitions", std::move(partitions)}};
}

void print_mirror_summary(std::ostream& out, const MirrorStatus& mirror) {
  const auto line = [&out](std::string label, const std::string& text) {
    label.resize(11, ' ');
    if (!text.empty()) out << label << printable(text) << "\n";
  };
  line("Mirror:", mirror.name);
  line("Owner:", mirror.owner.empty() ? "" : "KafkaMirror " + mirror.owner);
  line("Source:", property_of(mirror, protocol::mirror_property::kSource) +
                      (mirror.source_cluster_id.empty() ? "" : " (cluster " + mirror.source_cluster_id + ")"));
  line("State:", mirror.state);
  if (mirror.state == protocol::mirror_state::kPromoted || mirror.state == protocol::mirror_state::kIdle) return;
  int64_t copied = 0;
  for (const MirroredTopic& topic : mirror.topics) {
    if (topic.state != protocol::mirror_state::kPromoted) copied += std::max<int64_t>(topic.size_bytes, 0);
  }
  if (mirror.lag_bytes >= 0) {
    const std::string left =
        mirror.lag_bytes == 0 ? "" : ", about " + size_text(static_cast<double>(mirror.lag_bytes)) + " left";
    line("Progress:", copied_share(copied, mirror.lag_bytes) + " (" + size_text(static_cast<double>(copied)) +
                          " copied" + left + ")");
  }
  line("Lag:", (mirror.lag_ms < 0 ? "unknown" : lag_seconds(mirror.lag_ms)) +
                   (mirror.lag_records < 0 ? "" : " (" + count_text(mirror.lag_records, "record") + ")"));
  if (mirror.bytes_per_second >= 0) line("Rate:", size_text(static_cast<double>(mirror.bytes_per_second)) + "/s");
  if (mirror.lag_records != 0)
    line("Time left:", mirror.time_left_ms < 0 ? "unknown" : time_span_text(mirror.time_left_ms));
  line("Groups:", std::to_string(mirror.groups) +
                      (mirror.offsets_held_back == 0
                           ? ""
                           : " (" + count_text(mirror.offsets_held_back, "offset") + " waiting for records)"));
}

// The causes of a topic's halts, with one line for the partitions that share a cause.
void add_topic_problems(const MirroredTopic& topic, std::vector<std::string>& lines) {
  std::map<std::string, std::vector<std::string>> partitions;
  for (const auto& partition : topic.partitions) {
    if (partition.problem.empty()) continue;
    partitions[(partition.is_halted ? "halted: " : "") + partition.problem].push_back(std::to_string(partition.index));
  }
  const bool is_repeated = std::any_of(topic.partitions.begin(), topic.partitions.end(), [&](const auto& partition) {
    return !partition.problem.empty() && topic.problem.ends_with(partition.problem);
  });
  if (!topic.problem.empty() && !is_repeated) lines.push_back(topic.name + ": " + topic.problem);
  for (const auto& [problem, indexes] : partitions)
    lines.push_back(topic.name + (indexes.size() == 1 ? ", partition " : ", partitions ") + first_names(indexes) +
                    ": " + problem);
}

void print_source_applications(std::ostream& out, const MirrorStatus& mirror) {
  Table table({"KIND", "NAME", "TOPICS", "CLIENTS"});
  for (const auto& each : mirror.applications)
    table.add({each.kind, each.name, first_names(each.topics), first_names(each.clients)});
  if (!table.empty()) {
    out << "\nApplications that still use the source:\n";
    table.drop_empty_columns();
    table.print(out, "  ");
  } else if (mirror.state == protocol::mirror_state::kCopying && mirror.knows_topics) {
    out << "\nNo application was seen at the source in the last minute.\n";
    if (mirror.lag_records != 0) out << "A producer appears only when the copy has reached its records.\n";
  }
}

}  // namespace

std::string time_span_text(int64_t ms) {
  if (ms < 0) return "";
  if (ms < 9950) return lag_seconds(ms);
  const auto two_units = [](int64_t count, int64_t factor, const char* large, const char* small) {
    return std::to_string(count / factor) + large + (count % factor == 0 ? "" : std::to_string(count % factor) + small);
  };
  const int64_t seconds = ms / 1000 + (ms % 1000 >= 500 ? 1 : 0);
  if (seconds < 60) return std::to_string(seconds) + "s";
  if (seconds < 3600) return two_units(seconds, 60, "m", "s");
  return seconds < 86'400 ? two_units(seconds / 60, 60, "h", "m") : two_units(seconds / 3600, 24, "d", "h");
}

std::string count_text(int64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : noun.ends_with("ch") ? "es" : "s");
}

std::string first_names(const std::vector<std::string>& names) {
  constexpr size_t kShownMax = 5;
  if (names.size() <= kShownMax) return join(names, ",");
  return join(std::vector(names.begin(), names.begin() + kShownMax), ",") + " and " +
         std::to_string(names.size() - kShownMax) + " more";
}

void print_section(std::ostream& out, const char* title, const std::vector<std::string>& lines) {
  if (!lines.empty()) out << "\n" << title << ":\n";
  for (const std::string& line : lines) out << "  " << printable(line) << "\n";
}

nlohmann::json mirror_json(const MirrorStatus& mirror) {
  nlohmann::json properties = nlohmann::json::object();
  for (const auto& property : mirror.properties) properties[property.name] = property.value;
  nlohmann::json topics = nlohmann::json::array();
  for (const MirroredTopic& topic : mirror.topics) topics.push_back(mirrored_topic_json(topic));
  nlohmann::json applications = nlohmann::json::array();
  for (const auto& each : mirror.applications) {
    applications.push_back(
        {{"kind", each.kind}, {"name", each.name}, {"topics", each.topics}, {"clients", each.clients}});
  }
  return {{"name", mirror.name},
          {"owner", mirror.owner},
          {"properties", std::move(properties)},
          {"sourceClusterId", mirror.source_cluster_id},
          {"state", mirror.state},
          {"problems", mirror.problems},
          {"notes", mirror.notes},
          {"lacksSettings", mirror.lacks_settings},
          {"knowsTopics", mirror.knows_topics},
          {"lagRecords", mirror.lag_records},
          {"lagBytes", mirror.lag_bytes},
          {"lagMs", mirror.lag_ms},
          {"bytesPerSecond", mirror.bytes_per_second},
          {"timeLeftMs", mirror.time_left_ms},
          {"topics", std::move(topics)},
          {"applications", std::move(applications)},
          {"groups", mirror.groups},
          {"offsetsHeldBack", mirror.offsets_held_back}};
}

Table mirror_table(const std::vector<MirrorStatus>& mirrors) {
  Table table({"NAME", "SOURCE", "STATE", "TOPICS", "LAG", "LAG-RECORDS", "TIME-LEFT", "OWNER"});
  for (const MirrorStatus& mirror : mirrors) {
    table.add({mirror.name, property_of(mirror, protocol::mirror_property::kSource), mirror.state,
               std::to_string(mirror.topics.size()), lag_seconds(mirror.lag_ms), known_number(mirror.lag_records),
               mirror.lag_records == 0 ? "" : time_span_text(mirror.time_left_ms), mirror.owner});
  }
  table.drop_empty_columns();
  return table;
}

void print_mirror(std::ostream& out, const MirrorStatus& mirror) {
  print_mirror_summary(out, mirror);
  if (const std::string url = property_of(mirror, protocol::mirror_property::kSchemasUrl); !url.empty())
    out << "Schemas:   from " << printable(url) << "\n";
  Table table({"TOPIC", "STATE", "PARTITIONS", "SIZE", "PROGRESS", "LAG", "LAG-RECORDS", "PROMOTED"});
  std::vector<std::string> problems = mirror.problems, forgotten, notes = mirror.notes;
  std::map<std::string, std::vector<std::string>> topics_without;  // by setting
  if (mirror.lacks_settings && mirror.owner.empty())
    problems.emplace_back("Give the brokers the source's client settings again, with `mirror create --replace`.");
  for (const MirroredTopic& topic : mirror.topics) {
    table.add({topic.name, topic.state, std::to_string(topic.partition_count), known_size(topic.size_bytes),
               copied_share(topic.size_bytes, topic.lag_bytes), lag_seconds(topic.lag_ms),
               known_number(topic.lag_records), moment_cell(topic.promoted_ms)});
    add_topic_problems(topic, topic.records_at_source > 0 ? forgotten : problems);
    for (const std::string& note : topic.notes) notes.push_back(topic.name + ": " + note);
    for (const std::string& setting : topic.left_out) topics_without[setting].push_back(topic.name);
  }
  if (!table.empty()) {
    out << "\n";
    table.drop_empty_columns();
    table.print(out);
  }
  std::vector<std::string> left_out;
  left_out.reserve(topics_without.size());
  for (const auto& [setting, topics] : topics_without) left_out.push_back(first_names(topics) + ": " + setting);
  print_section(out, "Problems", problems);
  print_section(out, "Records left at the source after the promotion", forgotten);
  print_section(out, "Notes", notes);
  print_section(out, "Settings that are not copied", left_out);
  print_source_applications(out, mirror);
}

}  // namespace millrace::cli
