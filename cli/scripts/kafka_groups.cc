// kafka-consumer-groups.

#include <ostream>

#include "broker/base/host_port.h"
#include "broker/base/printable.h"
#include "cli/groups/group_view.h"
#include "cli/scripts/kafka_options.h"
#include "cli/scripts/kafka_scripts.h"
#include "operator/kube/time.h"

namespace millrace::cli {

namespace {

using Kind = KafkaOption::Kind;

constexpr std::array kGroupsOptions{
    KafkaOption{"list", Kind::flag, "Print the names of groups"},
    KafkaOption{"describe", Kind::flag, "Print committed offsets and lag"},
    KafkaOption{"delete", Kind::flag, "Delete groups without active members"},
    KafkaOption{"reset-offsets", Kind::flag, "Change where a group without active members continues"},
    KafkaOption{"group", Kind::value, "Name of a group. Repeat it for several groups"},
    KafkaOption{"all-groups", Kind::flag, "All groups"},
    KafkaOption{"topic", Kind::value, "With --reset-offsets: a topic, or some of its partitions: orders:0,2"},
    KafkaOption{"all-topics", Kind::flag, "With --reset-offsets: all topics with committed offsets"},
    KafkaOption{"to-earliest", Kind::flag, "Reset to the oldest record"},
    KafkaOption{"to-latest", Kind::flag, "Reset to the end"},
    KafkaOption{"to-current", Kind::flag, "Keep the offsets"},
    KafkaOption{"to-offset", Kind::value, "Reset to this offset"},
    KafkaOption{"to-datetime", Kind::value, "Reset to a time, such as 2026-12-24T07:00:00.000"},
    KafkaOption{"shift-by", Kind::value, "Go so many records on, or back if negative"},
    KafkaOption{"execute", Kind::flag, "Commit the new offsets; otherwise they are only printed"},
    KafkaOption{"dry-run", Kind::flag, "Only print the new offsets"},
    KafkaOption{"state", Kind::optional_value, "Print states instead of offsets"},
    KafkaOption{"members", Kind::flag, "Print members instead of offsets"},
    KafkaOption{"offsets", Kind::flag, "Print offsets, which is the default"},
    KafkaOption{"verbose", Kind::flag, "Accepted"},
    KafkaOption{"timeout", Kind::ignored, ""},
    KafkaOption{"by-duration", Kind::refused, "`millrace group reset-offsets --to 15m`"},
    KafkaOption{"from-file", Kind::refused, "--to-offset"},
    KafkaOption{"export", Kind::refused, "`millrace group reset-offsets --dry-run -o json`"},
    KafkaOption{"delete-offsets", Kind::refused, "`millrace group delete-offsets`"},
    KafkaOption{"type", Kind::refused, "--list"}};

// Columns as wide as Kafka's script makes them; the last column has no width.
void print_row(std::ostream& out, const std::vector<std::string>& cells, const std::vector<size_t>& widths) {
  for (size_t i = 0; i < cells.size(); ++i) {
    std::string cell = cells[i].empty() ? "-" : cells[i];
    if (i + 1 < cells.size()) cell.resize(std::max(cell.size(), widths[i]), ' ');
    out << (i == 0 ? "" : " ") << cell;
  }
  out << "\n";
}

void print_rows(std::ostream& out, std::vector<std::vector<std::string>> rows, std::vector<size_t> widths) {
  for (auto& row : rows) {
    for (std::string& cell : row) cell = printable(cell);
    for (size_t i = 0; i < widths.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  out << "\n";
  for (const auto& row : rows) print_row(out, row, widths);
}

std::string text_of(std::optional<int64_t> number) { return number ? std::to_string(*number) : ""; }
std::string text_of(std::optional<Offset> offset) { return offset ? std::to_string(offset->value()) : ""; }

void print_offsets(std::ostream& out, const GroupView& view) {
  std::vector<std::vector<std::string>> rows{
      {"GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "HOST", "CLIENT-ID"}};
  for (const GroupPartition& row : view.partitions) {
    const kafka_client::GroupMember* const member = row.member;
    rows.push_back({view.group.id, row.partition.topic, std::to_string(row.partition.index.value()),
                    text_of(row.committed), text_of(row.end), text_of(row.lag()), member != nullptr ? member->id : "",
                    member != nullptr ? member->host : "", member != nullptr ? member->client : ""});
  }
  print_rows(out, rows, {15, 15, 10, 15, 15, 15, 15, 15});
}

void print_members(std::ostream& out, const GroupView& view) {
  std::vector<std::vector<std::string>> rows{{"GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS"}};
  for (const kafka_client::GroupMember& member : view.group.members) {
    rows.push_back({view.group.id, member.id, member.host, member.client, std::to_string(member.partitions.size())});
  }
  print_rows(out, rows, {15, 15, 15, 15});
}

void print_state(Session& session, const GroupView& view) {
  std::string coordinator = name_of(view.group.coordinator);
  for (const admin::BrokerDescription& broker : session.cluster().brokers()) {
    if (broker.id != view.group.coordinator) continue;
    coordinator = host_port(broker.host, broker.port) + " (" + std::to_string(broker.id.value()) + ")";
  }
  print_rows(
      session.world().out,
      {{"GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "#MEMBERS"},
       {view.group.id, coordinator, view.group.strategy, view.group.state, std::to_string(view.group.members.size())}},
      {15, 25, 20, 15});
}

int describe(Session& session, const KafkaOptions& options, const std::vector<std::string>& groups) {
  int code = kDone;
  for (const std::string& group : groups) {
    const Result<std::unique_ptr<GroupView>> view = view_group(session, group);
    std::ostream& out = session.world().out;
    if (!view) {
      out << "\nError: Consumer group '" << printable(group) << "' does not exist.\n";
      code = fail(session, view.error());
    } else if (options.has("state")) {
      print_state(session, **view);
    } else if ((*view)->group.members.empty()) {
      session.world().err << "\nConsumer group '" << printable(group) << "' has no active members." << std::endl;
      if (!options.has("members")) print_offsets(out, **view);
    } else {
      options.has("members") ? print_members(out, **view) : print_offsets(out, **view);
    }
  }
  return code;
}

Result<ResetRequest> reset_request_of(Session& session, const KafkaOptions& options) {
  ResetRequest request;
  if (!options.has("topic") && !options.has("all-topics")) {
    return Error{Errc::invalid_argument, "--reset-offsets needs --topic or --all-topics"};
  }
  for (const std::string& text : options.all("topic")) {
    TRY_ASSIGN(TopicChoice choice, parse_topic_choice(text));
    request.topics.push_back(std::move(choice));
  }
  if (options.has("to-earliest")) request.to = Position{Position::Kind::beginning};
  if (options.has("to-latest")) request.to = Position{Position::Kind::end};
  if (options.has("to-offset") || options.has("to-datetime")) {
    std::string text = options.get(options.has("to-offset") ? "to-offset" : "to-datetime");
    // Kafka's times may lack the zone, which is then UTC.
    if (options.has("to-datetime") && !kube::time_of(text)) text += "Z";
    TRY_ASSIGN(request.to, parse_position(text, session.world().clock.wall_ms()));
  }
  TRY_ASSIGN(request.shift, options.number("shift-by"));
  if (options.has("to-current")) request.shift = 0;
  if (request.to.has_value() == request.shift.has_value()) {
    return Error{Errc::invalid_argument,
                 "--reset-offsets needs one of --to-earliest, --to-latest, --to-offset, "
                 "--to-datetime, --to-current and --shift-by"};
  }
  return request;
}

int reset(Session& session, const KafkaOptions& options, const std::vector<std::string>& groups) {
  Result<ResetRequest> request = reset_request_of(session, options);
  if (!request) return usage_error(session, request.error());
  for (const std::string& group : groups) {
    request->group = group;
    const Result<ResetPlan> plan = plan_reset(session, *request);
    if (!plan) return fail(session, plan.error());
    if (options.has("execute") && !options.has("dry-run")) {
      const Status done = execute_reset(session, group, *plan);
      if (!done) return fail(session, done.error());
    }
    std::vector<std::vector<std::string>> rows{{"GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"}};
    for (const ResetStep& step : plan->steps) {
      rows.push_back({group, step.partition.topic, std::to_string(step.partition.index.value()),
                      std::to_string(step.after.value())});
    }
    print_rows(session.world().out, rows, {30, 30, 10});
  }
  return kDone;
}

int remove(Session& session, const std::vector<std::string>& groups) {
  std::string deleted;
  int code = kDone;
  for (const std::string& group : groups) {
    const Status done = kafka_client::delete_group(session.cluster(), group);
    if (done) {
      deleted += (deleted.empty() ? "'" : ", '") + group + "'";
    } else {
      code = fail(session, done.error());
    }
  }
  if (!deleted.empty()) {
    session.world().out << "Deletion of requested consumer groups (" << printable(deleted) << ") was successful."
                        << std::endl;
  }
  return code;
}

int run_groups(Session& session, const KafkaOptions& options) {
  const int actions =
      options.has("list") + options.has("describe") + options.has("delete") + options.has("reset-offsets");
  if (actions != 1) {
    return usage_error(
        session, {Errc::invalid_argument, "exactly one of --list, --describe, --delete and --reset-offsets is needed"});
  }
  std::vector<std::string> groups = options.all("group");
  if (options.has("list") || options.has("all-groups")) {
    const Result<std::vector<kafka_client::GroupSummary>> known = kafka_client::list_groups(session.cluster());
    if (!known) return fail(session, known.error());
    groups.clear();
    for (const kafka_client::GroupSummary& group : *known) {
      if (group.type != "share" && group.type != "streams") groups.push_back(group.id);
    }
  }
  if (options.has("list")) {
    for (const std::string& group : groups) session.world().out << printable(group) << "\n";
    return kDone;
  }
  if (groups.empty() && !options.has("all-groups")) {
    return usage_error(session, {Errc::invalid_argument, "--group or --all-groups is needed"});
  }
  if (options.has("describe")) return describe(session, options, groups);
  return options.has("delete") ? remove(session, groups) : reset(session, options, groups);
}

}  // namespace

void add_kafka_groups(CLI::App& app, ClusterCommand& command) {
  add_kafka_script(app, command,
                   {.name = "kafka-consumer-groups",
                    .help = "List, describe, reset and delete consumer groups",
                    .options = kGroupsOptions,
                    .run = &run_groups});
}

}  // namespace millrace::cli
