#include "cli/topics/verbs_trim.h"

#include <ostream>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/kafka_client/admin/configs.h"
#include "broker/kafka_client/records/log_bounds.h"
#include "cli/base/cli11.h"
#include "cli/session/admin_verb.h"
#include "cli/session/position.h"

namespace millrace::cli {

namespace {

struct TrimOptions {
  std::string topic, before, partitions, id;
  bool dry_run = false;
};

// The brokers decide, but a dry run should not promise what they will refuse.
Status check_trimmable(Session& session, const admin::TopicDescription& topic, const TrimOptions& options) {
  if (topic.is_internal) return misuse("topic " + topic.name + " is internal, and the brokers need its records");
  if (!options.id.empty() && options.id != topic.id.to_string()) {
    return Error{Errc::conflict, "topic " + topic.name + " has another ID; it may have been created again"};
  }
  const auto configs = kafka_client::read_configs(session.cluster(), {admin::topic_resource(topic.name)});
  if (!configs || kafka_client::value_of(configs->front(), "cleanup.policy") != "compact") return ok();
  return Error{Errc::conflict,
               "topic " + topic.name + " is compacted; it can be trimmed only if cleanup.policy includes delete"};
}

Result<std::vector<kafka_client::TopicPartition>> partitions_to_trim(const admin::TopicDescription& topic,
                                                                     const std::string& numbers) {
  std::vector<kafka_client::TopicPartition> partitions;
  if (numbers.empty()) {
    for (const auto& partition : topic.partitions) partitions.push_back({topic.name, partition.index});
    return partitions;
  }
  for (const std::string_view word : split(numbers, ',')) {
    const int32_t index = parse_number<int32_t>(trim(word)).value_or(-1);
    if (index < 0 || index >= topic.partition_count()) {
      return misuse("topic " + topic.name + " has no partition '" + std::string(word) + "'");
    }
    partitions.push_back({topic.name, PartitionIndex(index)});
  }
  return partitions;
}

Status run_topic_trim(Session& session, const TrimOptions& options) {
  kafka_client::Cluster& cluster = session.cluster();
  const Timestamp now = session.world().clock.wall_ms();
  const Result<Position> position = parse_position(options.before, now);
  if (!position) return misuse(position.error().context);
  // A mistyped position must not delete everything.
  constexpr const char* kDeleteAll = "; to delete all records, use --before end";
  if (position->kind == Position::Kind::time && position->value > now) {
    return misuse(options.before + " is in the future" + kDeleteAll);
  }
  // ListOffsets gives negative times other meanings, such as the end.
  if (position->kind == Position::Kind::time && position->value < 0) return misuse(options.before + " is before 1970");
  TRY_ASSIGN(const kafka_client::ClusterView seen, cluster.view_existing({options.topic}));
  const admin::TopicDescription& topic = seen.topics.at(0);
  TRY(check_trimmable(session, topic, options));
  TRY_ASSIGN(const auto partitions, partitions_to_trim(topic, options.partitions));
  const bool is_offset = position->kind == Position::Kind::offset;
  if (is_offset && options.partitions.empty() && partitions.size() > 1) {
    return misuse("each partition has its own offsets, so an offset needs --partition");
  }
  TRY_ASSIGN(const auto bounds, bounds_of(cluster, partitions));
  TRY_ASSIGN(const kafka_client::Positions cuts, offsets_at(cluster, *position, bounds));
  for (const auto& [partition, within] : bounds) {
    if (!is_offset || position->value <= within.end.value()) continue;
    return misuse(partition.to_string() + " ends at offset " + std::to_string(within.end.value()) + kDeleteAll);
  }
  Status status = ok();
  nlohmann::json rows = nlohmann::json::array();
  Table table({"PARTITION", "BEFORE", "AFTER", "DELETED", "LEFT"});
  for (const auto& [partition, within] : bounds) {
    Result<Offset> first = cuts.at(partition);
    if (!options.dry_run && *first > within.begin)
      first = kafka_client::delete_records_before(cluster, partition, *first);
    if (!first) {
      status = first.error();
      break;
    }
    const int64_t before = within.begin.value(), after = first->value(), end = std::max(after, within.end.value());
    rows.push_back({{"topic", topic.name},
                    {"partition", partition.index.value()},
                    {"before", before},
                    {"after", after},
                    {"end", end}});
    table.add({std::to_string(partition.index.value()), std::to_string(before), std::to_string(after),
               std::to_string(after - before), std::to_string(end - after)});
  }
  if (!table.empty()) print_listing(session, rows, table, "");
  if (options.dry_run && !session.is_json()) {
    session.world().out << "Nothing was changed. Run the command without --dry-run to delete these records.\n";
  }
  return status;
}

}  // namespace

void add_trim_verb(CLI::App& topic, ClusterCommand& command) {
  const auto options = std::make_shared<TrimOptions>();
  CLI::App* const verb =
      add_admin_verb(topic, command, options, "trim", "Delete the oldest records of a topic", &run_topic_trim);
  add_text_option(verb, "name", options->topic, "TOPIC", "Name of the topic")->required();
  add_text_option(
      verb, "--before", options->before, "POSITION",
      "end, an offset, -N to keep the last N records, a time such as 2026-12-24T07:00:00Z, or 7d for 7 days ago")
      ->required();
  add_text_option(verb, "-p,--partition", options->partitions, "N,…", "Only these partitions");
  add_text_option(verb, "--id", options->id, "ID", "Trim the topic only if it has this ID");
  verb->add_flag("--dry-run", options->dry_run, "Only show what would be deleted");
}

}  // namespace millrace::cli
