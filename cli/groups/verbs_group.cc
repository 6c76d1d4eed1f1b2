// The verbs `group list`, `describe`, `reset-offsets`, `delete-offsets` and `delete`.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/base/edit_distance.h"
#include "broker/base/strings.h"
#include "broker/kafka_client/groups/share_offsets.h"
#include "cli/base/cli11.h"
#include "cli/groups/group_lags.h"
#include "cli/groups/group_view.h"
#include "cli/groups/help.h"
#include "cli/groups/offset_deletion.h"
#include "cli/groups/verbs.h"
#include "cli/groups/verbs_redrive.h"
#include "cli/output/outcomes.h"
#include "cli/output/table.h"
#include "cli/output/text.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {

namespace {

using nlohmann::json;

struct GroupOptions {
  std::vector<std::string> names;
  std::vector<std::string> topics;
  std::string to;
  std::optional<int64_t> shift;
  bool is_share = false;
  bool creates = false;
  bool dry_run = false;
  bool names_only = false;
};

std::string words_for(std::optional<Offset> offset) { return offset ? std::to_string(offset->value()) : ""; }
json json_for(std::optional<Offset> offset) { return offset ? json(offset->value()) : json(nullptr); }
json json_for(std::optional<int64_t> number) { return number ? json(*number) : json(nullptr); }

int list(Session& session, const GroupOptions& options) {
  const Result<std::vector<kafka_client::GroupSummary>> groups = kafka_client::list_groups(session.cluster());
  if (!groups) return fail(session, groups.error());
  std::ostream& out = session.world().out;
  if (options.names_only) {
    for (const kafka_client::GroupSummary& group : *groups) out << printable(group.id) << "\n";
    return kDone;
  }
  const std::vector<GroupLag> lags = measure_group_lags(session.cluster(), *groups, std::chrono::seconds(30));
  json all = json::array();
  Table table({"GROUP", "STATE", "COORDINATOR", "TYPE", "LAG"});
  for (size_t i = 0; i < lags.size(); ++i) {
    const kafka_client::GroupSummary& group = (*groups)[i];
    const GroupLag& lag = lags[i];
    all.emplace_back(group_json(group)).update({{"lag", json_for(lag.records)}, {"lagPartial", lag.is_partial}});
    std::string cell = lag.records ? std::to_string(*lag.records) : "";
    if (lag.is_partial) cell += lag.records ? '+' : '?';
    table.add({group.id, group.state, std::to_string(group.coordinator.value()), group.type, cell});
  }
  print_listing(session, all, table, "There are no groups.");
  return kDone;
}

void print_group_section(std::ostream& out, const char* title, const Table& table) {
  if (table.empty()) return;
  out << title << ":\n";
  table.print(out, "  ");
}

// Formats partitions as in "orders:0,2 refunds:1".
std::string assignment_cell(const std::vector<kafka_client::TopicPartition>& partitions) {
  std::map<std::string, std::vector<std::string>> indexes;
  for (const auto& one : partitions) indexes[one.topic].push_back(std::to_string(one.index.value()));
  return join(indexes, " ", [](const auto& topic) { return topic.first + ":" + join(topic.second, ","); });
}

void print_share_group(std::ostream& out, const GroupView& view) {
  Table partitions({"TOPIC", "PARTITION", "START", "END", "BACKLOG", "OLDEST-SECONDS"});
  for (const GroupPartition& row : view.partitions) {
    partitions.add({row.partition.topic, std::to_string(row.partition.index.value()), words_for(row.committed),
                    words_for(row.end), row.backlog ? std::to_string(*row.backlog) : "",
                    row.lag_ms ? std::to_string(*row.lag_ms / 1000) : ""});
  }
  if (!partitions.empty()) partitions.print(out, "  ");
  Table members({"CLIENT", "HOST", "MEMBER", "PARTITIONS"});
  for (const auto& one : view.group.members)
    members.add({one.client, one.host, one.id, assignment_cell(one.partitions)});
  print_group_section(out, "Assignments", members);
  Table settings({"KEY", "VALUE"});
  for (const auto& [key, value] : view.settings.values) settings.add({key, value});
  print_group_section(out, "Configuration", settings);
  for (const std::string& warning : view.settings.warnings) out << "Warning: " << printable(warning) << "\n";
}

void print_streams_tasks(std::ostream& out, const GroupView& view) {
  Table tasks({"MEMBER", "ACTIVE", "STANDBY", "WARM-UP"});
  for (const auto& one : view.group.members) {
    tasks.add({one.id, join(one.active_tasks, ","), join(one.standby_tasks, ","), join(one.warmup_tasks, ",")});
  }
  print_group_section(out, "Tasks", tasks);
}

void print(std::ostream& out, const GroupView& view) {
  int64_t lag = 0;
  for (const GroupPartition& row : view.partitions) lag += row.lag().value_or(0);
  const bool is_partial =
      std::ranges::any_of(view.partitions, [](const auto& row) { return row.is_shared && !row.backlog; });
  out << "Group:        " << printable(view.group.id) << "\nState:        " << view.group.state
      << "\nType:         " << view.group.type << "\nCoordinator:  " << name_of(view.group.coordinator)
      << "\nMembers:      " << view.group.members.size()
      << (view.group.is_share() ? "\nBacklog:      " : "\nLag:          ") << (is_partial ? "at least " : "") << lag
      << "\n";
  if (view.group.is_share()) return print_share_group(out, view);
  Table table(
      {"TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "LAG-BYTES", "LAG-SECONDS", "CLIENT", "HOST", "MEMBER"});
  for (const GroupPartition& row : view.partitions) {
    const kafka_client::GroupMember* const member = row.member;
    std::string owner = member != nullptr ? member->id : "";
    if (row.next != nullptr) owner += (owner.empty() ? "-> " : " -> ") + row.next->id;
    table.add({row.partition.topic, std::to_string(row.partition.index.value()), words_for(row.committed),
               words_for(row.end), row.lag() ? std::to_string(*row.lag()) : "",
               row.lag_bytes ? std::to_string(*row.lag_bytes) : "",
               row.lag_ms ? std::to_string(*row.lag_ms / 1000) : "", member != nullptr ? member->client : "",
               member != nullptr ? member->host : "", owner});
  }
  for (const kafka_client::GroupMember& member : view.group.members) {
    if (member.partitions.empty()) table.add({"", "", "", "", "", "", "", member.client, member.host, member.id});
  }
  if (!table.empty()) table.print(out, "  ");
  if (view.group.type == "streams") print_streams_tasks(out, view);
}

int describe(Session& session, const GroupOptions& options) {
  json all = json::array();
  int code = kDone;
  for (size_t i = 0; i < options.names.size(); ++i) {
    const Result<std::unique_ptr<GroupView>> view = view_group(session, options.names[i]);
    if (view) measure_lag(session, **view);
    if (!view) {
      code = fail(session, view.error());
    } else if (session.is_json()) {
      all.push_back(group_json(**view));
    } else {
      if (i > 0) session.world().out << "\n";
      print(session.world().out, **view);
    }
  }
  if (session.is_json()) print_json(session.world().out, all);
  return code;
}

// Names that differ only in their numbers, such as billing-1 and billing-2, are a series.
bool is_misspelling(const std::string& typed, const std::string& known) {
  constexpr size_t kNameBytesMax = 256, kBytesPerMistake = 5, kMistakesMax = 2;
  if (typed.size() > kNameBytesMax || known.size() > kNameBytesMax) return false;
  const auto letters = [](std::string name) {
    std::erase_if(name, [](char c) { return (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.'; });
    return name;
  };
  const auto digits = [](std::string name) {
    std::erase_if(name, [](char c) { return c < '0' || c > '9'; });
    return name;
  };
  return digits(typed) == digits(known) && edit_distance(to_lower(letters(typed)), to_lower(letters(known))) <=
                                               std::min(known.size() / kBytesPerMistake, kMistakesMax);
}

Status check_new_group(Session& session, const std::string& name) {
  // The list needs every broker, but the reset does not.
  const auto groups = kafka_client::list_groups(session.cluster()).value_or({});
  const auto similar =
      std::find_if(groups.begin(), groups.end(), [&](const auto& one) { return is_misspelling(name, one.id); });
  if (similar != groups.end()) {
    return Error{Errc::not_found, "group " + printable(name) + " does not exist, but " + printable(similar->id) +
                                      " does; to create a new group, add --create"};
  }
  print_warning(session, "group " + name + " does not exist; the reset creates it");
  return ok();
}

void warn_of_missing_offset(Session& session, const Position& to, const ResetPlan& plan) {
  if (to.kind != Position::Kind::offset) return;
  const auto count = std::count_if(plan.steps.begin(), plan.steps.end(),
                                   [&](const ResetStep& step) { return step.after.value() != to.value; });
  if (count == 0) return;
  print_warning(session, "offset " + std::to_string(to.value) + " is out of range in " + std::to_string(count) +
                             " of " + std::to_string(plan.steps.size()) + " partitions, which get the nearest offset");
}

int reset(Session& session, const GroupOptions& options) {
  ResetRequest request{.group = options.names.front(),
                       .topics = {},
                       .to = std::nullopt,
                       .shift = options.shift,
                       .is_share = options.is_share};
  if (options.to.empty() == !options.shift) {
    return usage_error(session, {Errc::invalid_argument, "use either --to or --shift"});
  }
  if (!options.to.empty()) {
    const Result<Position> to = parse_position(options.to, session.world().clock.wall_ms());
    if (!to) return usage_error(session, to.error());
    request.to = *to;
  }
  for (const std::string& text : options.topics) {
    const Result<TopicChoice> choice = parse_topic_choice(text);
    if (!choice) return usage_error(session, choice.error());
    request.topics.push_back(*choice);
  }
  const Result<ResetPlan> plan = plan_reset(session, request);
  if (!plan) return fail(session, plan.error());
  if (plan->creates_group && !options.creates && !options.is_share) {
    if (const Status checked = check_new_group(session, request.group); !checked) return fail(session, checked.error());
  }
  if (request.to) warn_of_missing_offset(session, *request.to, *plan);
  if (!options.dry_run) {
    const Status done = execute_reset(session, request.group, *plan);
    if (!done) return fail(session, done.error());
  }
  std::ostream& out = session.world().out;
  json all = json::array();
  Table table({"TOPIC", "PARTITION", "BEFORE", "AFTER"});
  for (const ResetStep& step : plan->steps) {
    all.push_back({{"topic", step.partition.topic},
                   {"partition", step.partition.index.value()},
                   {"before", json_for(step.before)},
                   {"after", step.after.value()}});
    table.add({step.partition.topic, std::to_string(step.partition.index.value()), words_for(step.before),
               words_for(step.after)});
  }
  if (session.is_json()) {
    print_json(out, all);
    return kDone;
  }
  if (table.empty()) {
    out << "There are no offsets to reset.\n";
    return kDone;
  }
  table.print(out);
  if (options.dry_run) out << "Nothing was changed. Run the command without --dry-run to commit these offsets.\n";
  return kDone;
}

Status delete_group_offsets(Session& session, const GroupOptions& options) {
  const std::string& group = options.names.front();
  TRY_ASSIGN(const auto found, kafka_client::describe_group(session.cluster(), group));
  std::vector<TopicChoice> choices;
  for (const std::string& text : options.topics) {
    const Result<TopicChoice> choice = parse_topic_choice(text);
    if (!choice) return misuse(choice.error().context);
    if (found.is_share() && !choice->partitions.empty())
      return misuse("the offsets of a share group can be deleted only for whole topics");
    choices.push_back(*choice);
  }
  if (!found.is_share()) TRY(resolve_committed(session, group, choices));
  Outcomes outcomes(session.world().out, session.is_json());
  for (size_t i = 0; i < choices.size(); ++i) {
    const std::string& topic = choices[i].topic;
    TRY(found.is_share() ? kafka_client::delete_share_offsets(session.cluster(), group, topic)
                         : delete_committed(session, group, choices[i]));
    outcomes.add("offsets of topic " + options.topics[i] + " deleted",
                 {{"group", group}, {"topic", topic}, {"result", "deleted"}});
  }
  return ok();
}

int remove(Session& session, const GroupOptions& options) {
  int code = kDone;
  Outcomes outcomes(session.world().out, session.is_json());
  for (const std::string& name : options.names) {
    const Status done = kafka_client::delete_group(session.cluster(), name);
    if (done) {
      outcomes.add("group " + name + " deleted", {{"group", name}, {"result", "deleted"}});
    } else {
      code = fail(session, done.error());
    }
  }
  return code;
}

}  // namespace

json group_json(const kafka_client::GroupSummary& group) {
  return {
      {"group", group.id}, {"state", group.state}, {"coordinator", group.coordinator.value()}, {"type", group.type}};
}

json group_json(const GroupView& view) {
  json members = json::array();
  for (const kafka_client::GroupMember& member : view.group.members) {
    members.push_back({{"id", member.id},
                       {"instance", member.instance},
                       {"client", member.client},
                       {"host", member.host},
                       {"epoch", member.epoch ? json(*member.epoch) : json(nullptr)}});
    if (view.group.type == "streams") {
      members.back()["tasks"] = {
          {"active", member.active_tasks}, {"standby", member.standby_tasks}, {"warmup", member.warmup_tasks}};
    } else if (view.group.is_share()) {
      json& assigned = members.back()["partitions"] = json::array();
      for (const auto& one : member.partitions)
        assigned.push_back({{"topic", one.topic}, {"partition", one.index.value()}});
    }
  }
  json partitions = json::array();
  for (const GroupPartition& row : view.partitions) {
    partitions.push_back({{"topic", row.partition.topic},
                          {"partition", row.partition.index.value()},
                          {"committed", json_for(row.committed)},
                          {"end", json_for(row.end)},
                          {"lag", json_for(row.lag())},
                          {"caughtUp", row.is_caught_up()},
                          {"lagBytes", json_for(row.lag_bytes)},
                          {"lagSeconds", row.lag_ms ? json(static_cast<double>(*row.lag_ms) / 1000) : json(nullptr)},
                          {"nextMember", row.next != nullptr ? json(row.next->id) : json(nullptr)},
                          {"member", row.member != nullptr ? json(row.member->id) : json(nullptr)}});
  }
  json group{{"group", view.group.id},          {"state", view.group.state},
             {"strategy", view.group.strategy}, {"coordinator", view.group.coordinator.value()},
             {"type", view.group.type},         {"epoch", view.group.epoch ? json(*view.group.epoch) : json(nullptr)},
             {"members", std::move(members)},   {"partitions", std::move(partitions)}};
  if (view.group.is_share()) group.update({{"config", view.settings.values}, {"warnings", view.settings.warnings}});
  return group;
}

void add_group_verbs(CLI::App& app, ClusterCommand& command) {
  CLI::App* const group =
      add_parent_verb(app, "group", "List, describe, reset and delete groups, and redrive dead letters");
  const auto options = std::make_shared<GroupOptions>();
  const auto add = [&](const std::string& name, const std::string& help, int (*run)(Session&, const GroupOptions&)) {
    CLI::App* const verb =
        add_verb(*group, command, name, help, [options, run](Session& session) { return run(session, *options); });
    add_json_option(verb, command);
    return verb;
  };
  CLI::App* const lists = add("list", "List groups with their states and lag", &list);
  lists->add_flag("-q,--quiet", options->names_only, "Print names only");
  CLI::App* const describes = add("describe", "Show members, offsets and lag", &describe);
  describes->add_option("names", options->names, "Names of groups")->required()->type_name("GROUP");
  CLI::App* const resets = add("reset-offsets", "Change where a group without active members continues", &reset);
  resets->add_option("name", options->names, "Name of the group")->required()->expected(1)->type_name("GROUP");
  resets
      ->add_option(
          "--to", options->to,
          "beginning, end, an offset, -N for N records before the end, a time such as 2026-12-24T07:00:00Z, or "
          "15m for 15 minutes ago")
      ->type_name("POSITION");
  resets->add_option("--shift", options->shift, "Go so many records on, or back if negative")->type_name("N");
  resets
      ->add_option("-t,--topic", options->topics,
                   "Only this topic, or some of its partitions. Repeat it for several topics")
      ->type_name("TOPIC[:N,…]")
      ->allow_extra_args(false);
  resets->add_flag("--dry-run", options->dry_run, "Only show the new offsets");
  resets->add_flag("--create", options->creates, "Create the group even if another one has a similar name");
  resets->add_flag("--share", options->is_share, "Create the group as a share group if it does not exist");
  CLI::App* const forgets =
      add_admin_verb(*group, command, options, "delete-offsets",
                     "Delete a group's offsets in topics that it no longer reads", &delete_group_offsets);
  forgets->add_option("name", options->names, "Name of the group")->required()->expected(1)->type_name("GROUP");
  forgets->add_option("-t,--topic", options->topics, "A topic, or some of its partitions. Repeat it for several topics")
      ->required()
      ->type_name("TOPIC[:N,…]")
      ->allow_extra_args(false);
  add_redrive_verb(*group, command);
  CLI::App* const deletes = add("delete", "Delete groups without active members, and their offsets", &remove);
  deletes->add_option("names", options->names, "Names of groups")->required()->type_name("GROUP");
  add_help(app, kGroupHelp);
}

}  // namespace millrace::cli
