// The verbs of `mirror` that send requests to the cluster that has the copies.

#include <nlohmann/json.hpp>
#include <ostream>

#include <unistd.h>

#include "broker/base/strings.h"
#include "cli/base/cli11.h"
#include "cli/base/quantities.h"
#include "cli/mirrors/help.h"
#include "cli/mirrors/mirror_client.h"
#include "cli/mirrors/mirror_options.h"
#include "cli/mirrors/mirror_view.h"
#include "cli/mirrors/verbs.h"
#include "cli/mirrors/verbs_check.h"
#include "cli/output/outcomes.h"
#include "cli/output/text.h"
#include "cli/output/units.h"
#include "cli/session/admin_verb.h"
#include "cli/session/meter.h"

namespace millrace::cli {
namespace {

struct MirrorOptions {
  MirrorRequest request;
  MirrorDefinition definition;
  bool replaces = false;
  Duration timeout = std::chrono::hours(1);  // of promote --wait
};

Status change_mirror(Session& session, MirrorAction action, const MirrorRequest& request, const std::string& result,
                     Duration patience = kafka_client::kFailureMax) {
  TRY_ASSIGN(const MirrorAnswer answer, manage_mirrors(session.cluster(), action, request, patience));
  for (const std::string& warning : answer.warnings) print_warning(session, warning);
  Outcomes(session.world().out, session.is_json())
      .add("mirror " + printable(request.name) + " " + result,
           {{"name", request.name}, {"result", result}, {"warnings", answer.warnings}});
  return ok();
}

Status create_mirror(Session& session, const MirrorOptions& options) {
  World& world = session.world();
  TRY_ASSIGN(const ConfigValues properties, mirror_properties(options.definition));
  TRY_ASSIGN(const Target source, mirror_source(world, options.definition));
  TRY_ASSIGN(const ConfigValues settings, mirror_client_settings(world, options.definition, source));
  MirrorRequest request = options.request;
  for (const auto& [name, value] : properties) request.properties.push_back({name, value});
  for (const auto& [name, value] : settings) request.settings.push_back({name, value});
  // A wrong address of the source looks like an election, so the usual patience would delay its message.
  return change_mirror(session, options.replaces ? MirrorAction::put : MirrorAction::create, request,
                       options.replaces ? "configured" : "created", kafka_client::kElectionMax);
}

Status pause_mirror(Session& session, const MirrorOptions& options) {
  return change_mirror(session, MirrorAction::pause, options.request, "paused");
}

Status resume_mirror(Session& session, const MirrorOptions& options) {
  return change_mirror(session, MirrorAction::resume, options.request, "resumed");
}

Status delete_mirror(Session& session, const MirrorOptions& options) {
  return change_mirror(session, MirrorAction::remove, options.request, "deleted");
}

nlohmann::json mirrors_json(const std::vector<MirrorStatus>& mirrors) {
  nlohmann::json all = nlohmann::json::array();
  for (const MirrorStatus& mirror : mirrors) all.push_back(mirror_json(mirror));
  return all;
}

constexpr std::string_view kNoMirrors = "There are no mirrors.";

Status list_mirrors(Session& session, const MirrorOptions& options) {
  TRY_ASSIGN(const MirrorAnswer answer, manage_mirrors(session.cluster(), MirrorAction::list, options.request));
  print_listing(session, mirrors_json(answer.mirrors), mirror_table(answer.mirrors), kNoMirrors);
  return ok();
}

Status show_mirrors(Session& session, const MirrorOptions& options) {
  TRY_ASSIGN(const MirrorAnswer answer, manage_mirrors(session.cluster(), MirrorAction::describe, options.request));
  std::ostream& out = session.world().out;
  if (session.is_json()) {
    const bool is_one = !options.request.name.empty() && answer.mirrors.size() == 1;
    print_json(out, is_one ? mirror_json(answer.mirrors.front()) : mirrors_json(answer.mirrors));
    return ok();
  }
  if (answer.mirrors.empty()) out << kNoMirrors << "\n";
  for (const MirrorStatus& mirror : answer.mirrors) {
    if (&mirror != &answer.mirrors.front()) out << "\n";
    print_mirror(out, mirror);
  }
  return ok();
}

std::string verified_words(const MirrorAnswer& total) {
  return count_text(total.batches, "batch") + " (" + size_text(static_cast<double>(total.bytes)) + ") in " +
         count_text(total.partitions, "partition");
}

// Adds up the answers to all the requests of one verification.
Result<MirrorAnswer> compare_logs(Session& session, MirrorRequest request) {
  constexpr size_t kDifferencesMax = 10'000;
  Meter meter(session.world(), is_terminal(STDERR_FILENO));
  MirrorAnswer total;
  do {
    TRY_ASSIGN(const MirrorAnswer part, manage_mirrors(session.cluster(), MirrorAction::verify, request));
    total.partitions += part.partitions;
    total.batches += part.batches;
    total.bytes += part.bytes;
    total.compacted_batches += part.compacted_batches;
    total.differences.insert(total.differences.end(), part.differences.begin(), part.differences.end());
    for (const std::string& warning : part.warnings) {
      if (std::find(total.warnings.begin(), total.warnings.end(), warning) == total.warnings.end())
        total.warnings.push_back(warning);
    }
    meter.show_line(verified_words(total));
    request.cursor = part.cursor;
  } while (!request.cursor.empty() && total.differences.size() < kDifferencesMax);
  if (!request.cursor.empty()) total.warnings.emplace_back("the comparison stopped early, after too many differences");
  return total;
}

Status verify_mirror(Session& session, const MirrorOptions& options) {
  TRY_ASSIGN(const MirrorAnswer total, compare_logs(session, options.request));
  for (const std::string& warning : total.warnings) print_warning(session, warning);
  std::ostream& out = session.world().out;
  if (session.is_json()) {
    print_json(out, {{"partitions", total.partitions},
                     {"batches", total.batches},
                     {"bytes", total.bytes},
                     {"compactedBatches", total.compacted_batches},
                     {"differences", total.differences},
                     {"warnings", total.warnings}});
  } else {
    for (const std::string& difference : total.differences) out << printable(difference) << "\n";
    out << "Compared " << verified_words(total) << ", and found "
        << count_text(std::ssize(total.differences), "difference") << ".\n";
    if (total.compacted_batches > 0)
      out << "Compaction has changed " << count_text(total.compacted_batches, "batch") << " in one of the clusters.\n";
  }
  if (!total.differences.empty()) return Error{Errc::invalid_argument, "the copy differs from the source"};
  if (total.partitions == 0) return Error{Errc::invalid_argument, "the mirror has no such topic to compare"};
  return ok();
}

// Repeats the promotion until it has no obstacles or the time is over, and returns the last answer. An unreachable
// controller or source counts as an obstacle.
Result<MirrorAnswer> await_promotion(Session& session, const MirrorOptions& options) {
  constexpr Duration kAttemptPause = std::chrono::milliseconds(500);
  World& world = session.world();
  // A wrong address or name must fail at once.
  TRY(manage_mirrors(session.cluster(), MirrorAction::list, options.request));
  std::vector<std::string> printed;
  for (const TimePoint end = world.clock.now() + options.timeout;;) {
    Result<MirrorAnswer> answer =
        manage_mirrors(session.cluster(), MirrorAction::promote, options.request, Duration::zero());
    if (answer ? answer->obstacles.empty() : !admin::is_unreachable(answer.error().code)) return answer;
    if (world.clock.now() >= end) return answer;
    const std::vector<std::string> obstacles = answer ? answer->obstacles : std::vector{answer.error().context};
    for (const std::string& obstacle : obstacles) {
      if (std::find(printed.begin(), printed.end(), obstacle) == printed.end())
        world.err << "waiting: " << printable(obstacle) << std::endl;
    }
    printed = obstacles;
    TRY(session.cluster().transport().waiter->wait(kAttemptPause, [] { return false; }));
  }
}

void announce_forced_promotion(Session& session, const MirrorRequest& request) {
  print_warning(session,
                "--force makes the topics writable without waiting for the source. Records that have not been copied "
                "will be missing, and open transactions are aborted.");
  if (request.keeps_source) return;
  print_warning(session,
                "If the source is Millrace, it becomes the standby as soon as it can be reached: its topics become "
                "read-only, and it saves and truncates the records that only it has. --keep-source prevents this.");
}

Status promote_mirror(Session& session, const MirrorOptions& options) {
  const MirrorRequest& request = options.request;
  if (request.force) announce_forced_promotion(session, request);
  TRY_ASSIGN(const MirrorAnswer answer, request.waits
                                            ? await_promotion(session, options)
                                            : manage_mirrors(session.cluster(), MirrorAction::promote, request));
  std::ostream& out = session.world().out;
  if (session.is_json()) {
    print_json(out, {{"obstacles", answer.obstacles}, {"promoted", answer.promoted}, {"warnings", answer.warnings}});
  } else {
    for (const std::string& obstacle : answer.obstacles) out << printable(obstacle) << "\n";
    for (const std::string& topic : answer.promoted) out << "topic " << printable(topic) << " promoted\n";
    if (answer.obstacles.empty() && answer.promoted.empty()) out << "No topic is left to promote.\n";
  }
  out.flush();
  for (const std::string& warning : answer.warnings) print_warning(session, warning);
  if (answer.obstacles.empty()) return ok();
  // The console shows only this message.
  const std::string more =
      answer.obstacles.size() == 1 ? "" : " (and " + std::to_string(answer.obstacles.size() - 1) + " more)";
  return Error{Errc::invalid_argument, std::string("no topic was promoted") + (request.waits ? " in time: " : ": ") +
                                           answer.obstacles.front() + more};
}

}  // namespace

void add_mirror_verbs(CLI::App& app, ClusterCommand& command) {
  const auto options = std::make_shared<MirrorOptions>();
  MirrorRequest& request = options->request;
  CLI::App* const mirror =
      add_parent_verb(app, "mirror", "Copy another cluster's topics with the same offsets, and switch over");
  const auto add = [&](const std::string& name, const std::string& help, Status (*work)(Session&, const MirrorOptions&),
                       bool needs_name = true) {
    CLI::App* const verb = add_admin_verb(*mirror, command, options, name, help, work);
    add_text_option(verb, "name", request.name, "NAME", needs_name ? "Name of the mirror" : "Default: all mirrors")
        ->required(needs_name);
    return verb;
  };
  const auto select_topics = [&](CLI::App* verb) {
    add_text_option(verb, "--topics", request.topic_pattern, "REGEX",
                    "Only the topics whose whole name matches. Default: all of the mirror");
    return verb;
  };

  add_mirror_check_verb(*mirror, command);
  CLI::App* const create = add("create", "Start to copy topics and the offsets of groups", &create_mirror);
  add_mirror_definition(create, options->definition);
  create->add_flag("--replace", options->replaces, "If the mirror exists, replace all its options and client settings");
  add_admin_verb(*mirror, command, options, "list", "List the mirrors", &list_mirrors);
  add("status", "Show progress, lag, problems and the applications at the source", &show_mirrors, false);
  select_topics(add("verify", "Compare the copies with the source, batch by batch", &verify_mirror));

  CLI::App* const promote =
      select_topics(add("promote", "Stop copying, and make the topics writable", &promote_mirror));
  CLI::Option* const waits =
      promote->add_flag("--wait", request.waits, "Wait until the producers have stopped and the copy is complete");
  add_time_option(promote, "--timeout", "With --wait, give up after this time, such as 30s or 5m. Default: 1h",
                  {.bare = std::chrono::seconds(1)}, [options](Duration time) { options->timeout = time; })
      ->needs(waits);
  promote->add_flag("--force", request.force, "Do not wait for the source, and do without what has not been copied")
      ->excludes(waits);
  promote->add_flag("--keep-source", request.keeps_source, "Do not make a Millrace source the standby");

  add("pause", "Stop copying until the mirror is resumed", &pause_mirror);
  select_topics(add("resume", "Continue a paused mirror, or topics that have halted", &resume_mirror))
      ->add_flag("--truncate", request.truncates, "Save and remove the copied records that the source no longer has");
  add("delete", "Delete a mirror, and keep its topics", &delete_mirror)
      ->add_flag("--force", request.force, "Also if topics are not promoted; they become writable as they are");
  add_help(app, kMirrorHelp);
}

}  // namespace millrace::cli
