// The verb `mirror check`, which connects to the source itself.

#include "cli/mirrors/verbs_check.h"

#include <cmath>
#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/client_settings/registry_settings.h"
#include "broker/machine/shards/pattern.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/protocol/mirror_api.h"
#include "broker/schemas/client/transports.h"
#include "cli/base/cli11.h"
#include "cli/base/quantities.h"
#include "cli/mirrors/assessment.h"
#include "cli/mirrors/mirror_view.h"
#include "cli/mirrors/proposal.h"
#include "cli/output/outcomes.h"
#include "cli/output/text.h"
#include "cli/output/units.h"
#include "cli/session/admin_verb.h"
#include "cli/session/settings.h"

namespace millrace::cli {
namespace {

struct MirrorCheckOptions {
  std::string name = "migration";
  MirrorDefinition definition;
  Duration window = std::chrono::seconds(5);
};

// Empty for an empty pattern.
Result<NameFilter> name_filter(const std::string& pattern, const std::string& excluded) {
  if (pattern.empty()) return NameFilter();
  const Result<machine::Pattern> wanted = machine::Pattern::parse(protocol::pattern_of_list(pattern));
  if (!wanted) return misuse("'" + pattern + "' is not a regular expression: " + wanted.error().context);
  TRY_ASSIGN(NameFilter is_excluded, name_filter(excluded, ""));
  return NameFilter([wanted = *wanted, is_excluded = std::move(is_excluded)](const std::string& name) {
    return wanted.matches(name) && !(is_excluded && is_excluded(name));
  });
}

// Finds the mistakes in the settings that `mirror create` or the brokers would find.
Status check_mirror_definition(World& world, const MirrorDefinition& definition, const Target& source) {
  TRY_ASSIGN(const auto settings, settings_of(definition.topic_settings));
  for (const auto& [name, value] : settings) TRY(metadata::normalize_topic_config(name, value));
  TRY(client_settings::portable(world.fs, source.settings));
  return ok();
}

// Returns why the source's registry cannot be read, or "".
Result<std::string> try_source_registry(World& world, const std::string& url, const Target& source) {
  if (url.empty()) return std::string();
  ConfigValues settings;
  TRY(client_settings::keep_registry_settings(world.fs, source.settings, settings));
  TRY_ASSIGN(const schema_client::Client client,
             schema_client::over_http(world.fs, {url, {settings.begin(), settings.end()}}));
  for (const char* target : {"/subjects?limit=1", "/config"}) {
    if (const auto response = client.get(target); !response)
      return std::string(target) + ": " + response.error().context;
  }
  return std::string();
}

Result<SourceSurvey> connect_and_survey(World& world, const MirrorCheckOptions& options) {
  const MirrorDefinition& definition = options.definition;
  TRY_ASSIGN(const NameFilter matches, name_filter(definition.topics, definition.excluded_topics));
  TRY_ASSIGN(const NameFilter has_group, name_filter(definition.groups, definition.excluded_groups));
  TRY(mirror_properties(definition));  // before a message can repeat a login in the address
  TRY_ASSIGN(Target target, mirror_source(world, definition));
  TRY(check_mirror_definition(world, definition, target));
  TRY_ASSIGN(std::string registry_problem, try_source_registry(world, definition.schemas_url, target));
  TRY_ASSIGN(const std::unique_ptr<Session> source, Session::open(world, {}, std::move(target)));
  const auto has_topic = [&](const std::string& name) {
    return !name.starts_with("__") && matches(name) &&
           (name != metadata::kSchemasTopic || definition.schemas_url.empty());
  };
  Result<SourceSurvey> survey = survey_source(source->cluster(), has_topic, has_group, options.window);
  if (!survey) return Error{survey.error().code, "the source: " + survey.error().context};
  survey->registry_problem = std::move(registry_problem);
  return survey;
}

nlohmann::json assessment_json(const SourceSurvey& source, const MirrorAssessment& result) {
  nlohmann::json topics = nlohmann::json::array();
  for (const SurveyedTopic& topic : source.topics) {
    topics.push_back({{"name", topic.name},
                      {"partitionCount", topic.partitions},
                      {"sizeBytes", std::llround(topic.bytes)},
                      {"writeBytesPerSecond", std::llround(topic.bytes_per_second)},
                      {"mayRead", topic.may_read},
                      {"mayDescribeConfigs", topic.may_describe_configs},
                      {"hasOldFormat", topic.old_partitions > 0},
                      {"leftOut", topic.left_out}});
  }
  return {{"sourceClusterId", source.cluster_id},
          {"topics", std::move(topics)},
          {"groups", source.groups},
          {"deniedGroups", source.denied_groups},
          {"sizeBytes", std::llround(result.bytes)},
          {"isSizeEstimated", result.is_size_estimated},
          {"diskBytes", std::llround(result.disk_bytes())},
          {"writeBytesPerSecond", std::llround(result.bytes_per_second)},
          {"readBytesPerSecond", std::llround(source.read_bytes_per_second)},
          {"expectedTimeMs", result.copy_ms},
          {"problems", result.problems},
          {"warnings", result.warnings}};
}

void print_assessment(std::ostream& out, const SourceSurvey& source, const std::optional<TargetSurvey>& target,
                      const MirrorAssessment& result) {
  const auto cluster_words = [](const auto& survey) {
    return "cluster " + printable(survey.cluster_id) + " with " + count_text(survey.brokers, "broker");
  };
  const std::string about = result.is_size_estimated ? "about " : "";
  out << "Source:         " << cluster_words(source) << "\n"
      << "Target:         " << (target ? cluster_words(*target) : "not checked; select one with -b or --context")
      << "\n"
      << "Selected:       " << count_text(std::ssize(source.topics), "topic") << " with "
      << count_text(result.partitions, "partition") << ", and " << count_text(source.groups, "group") << "\n"
      << "Disk space:     " << about << size_text(result.disk_bytes()) << " for "
      << count_text(result.replication_factor, "replica") << " of " << size_text(result.bytes) << "\n"
      << "Write rate:     " << size_text(result.bytes_per_second) << "/s\n";
  if (source.read_bytes_per_second > 0) {
    out << "Read rate:      " << size_text(source.read_bytes_per_second) << "/s over one connection from this machine\n"
        << "Expected time:  " << (result.copy_ms < 0 ? "unknown" : time_span_text(result.copy_ms)) << "\n";
  }
  print_section(out, "Problems", result.problems);
  print_section(out, "Warnings", result.warnings);
  print_section(out, "Settings that are not copied", result.left_out);
}

Status check_mirror(Session& session, const MirrorCheckOptions& options) {
  World& world = session.world();
  std::optional<TargetSurvey> target;
  if (!session.target().is_default) {
    Result<TargetSurvey> survey = survey_target(session.cluster());
    if (!survey) return Error{survey.error().code, "the target: " + survey.error().context};
    target = *std::move(survey);
  }
  TRY_ASSIGN(const SourceSurvey source, connect_and_survey(world, options));
  const MirrorAssessment result = assess_mirror(options.definition, source, target, options.name);
  const std::string& cluster_name = session.target().cluster_name;
  const std::string manifests =
      proposed_manifests(options.name, cluster_name.empty() ? "main" : cluster_name, options.definition, source);
  if (session.is_json()) {
    nlohmann::json report = assessment_json(source, result);
    report["isTargetChecked"] = target.has_value();
    report["manifests"] = manifests;
    print_json(world.out, report);
  } else {
    print_assessment(world.out, source, target, result);
    if (!source.topics.empty()) world.out << "\nProposed manifests for a new cluster:\n\n" << manifests;
    if (result.problems.empty()) world.out << "\nThe check found no problems.\n";
  }
  world.out.flush();
  if (result.problems.empty()) return ok();
  return Error{Errc::invalid_argument, "the check found " + count_text(std::ssize(result.problems), "problem")};
}

}  // namespace

void add_mirror_check_verb(CLI::App& mirror, ClusterCommand& command) {
  const auto options = std::make_shared<MirrorCheckOptions>();
  CLI::App* const verb = add_admin_verb(mirror, command, options, "check",
                                        "Check a source before you copy it, and propose manifests", &check_mirror);
  verb->preparse_callback([&command](size_t) { command.needs_cluster = false; });
  add_text_option(verb, "name", options->name, "NAME", "Name of the proposed KafkaMirror. Default: migration");
  add_mirror_definition(verb, options->definition);
  add_time_option(verb, "--duration", "Time for which the write rate is measured, such as 1m. Default: 5s",
                  {.bare = std::chrono::seconds(1),
                   .min = std::chrono::milliseconds(100),
                   .max = std::chrono::hours(1),
                   .range = ", between 100ms and 1h"},
                  [options](Duration time) { options->window = time; });
}

}  // namespace millrace::cli
