#include "cli/mirrors/assessment.h"

#include <algorithm>
#include <map>

#include "broker/metadata/config/schemas_config.h"
#include "cli/mirrors/mirror_client.h"
#include "cli/mirrors/mirror_view.h"
#include "cli/output/units.h"

namespace millrace::cli {
namespace {

// Adds "BEFORE topics a,b AFTER" if any topic passes the test.
void name_topics(std::vector<std::string>& lines, const SourceSurvey& source, const std::string& before,
                 const std::string& after, const std::function<bool(const SurveyedTopic&)>& test) {
  std::vector<std::string> names;
  for (const SurveyedTopic& topic : source.topics) {
    if (test(topic)) names.push_back(topic.name);
  }
  if (!names.empty())
    lines.push_back(before + (names.size() == 1 ? " topic " : " topics ") + first_names(names) + after);
}

void assess_permissions(const MirrorDefinition& definition, const SourceSurvey& source, MirrorAssessment& result) {
  std::vector<std::string>& problems = result.problems;
  const std::string lacks = "The login at the source lacks ";
  name_topics(problems, source, lacks + "Read on", ".", [](const SurveyedTopic& one) { return !one.may_read; });
  name_topics(problems, source, lacks + "DescribeConfigs on", ".",
              [](const SurveyedTopic& one) { return !one.may_describe_configs; });
  if (!source.denied_groups.empty()) {
    problems.push_back(lacks + (source.denied_groups.size() == 1 ? "Describe on group " : "Describe on groups ") +
                       first_names(source.denied_groups) + ".");
  }
  if (!source.may_describe) problems.push_back(lacks + "Describe on the cluster.");
  if (definition.copies_quotas && !source.may_describe_configs)
    problems.push_back(lacks + "DescribeConfigs on the cluster, which --quotas needs.");
  if (source.has_mirrors && !source.may_alter) {
    result.warnings.push_back(lacks +
                              "Alter on the cluster. A promotion will neither make the source read-only nor turn it "
                              "into the standby.");
  }
}

void assess_selection(const MirrorDefinition& definition, const SourceSurvey& source, MirrorAssessment& result) {
  if (source.topics.empty())
    result.problems.emplace_back("No topic is selected. The source hides the topics that the login may not describe.");
  if (definition.groups.empty()) {
    result.warnings.emplace_back("Without --groups, no offsets of consumer groups are copied.");
  } else if (source.groups == 0) {
    result.warnings.emplace_back("No consumer group is selected.");
  }
  if (source.has_schemas_topic && !brings_schemas(definition, source))
    result.warnings.emplace_back(
        "The source has the topic _schemas. To bring its schemas, select it or use --schemas-url.");
  if (!source.registry_problem.empty())
    result.problems.push_back("The source's schema registry fails at " + source.registry_problem + ".");
  name_topics(result.problems, source, "Records in a format before Kafka 0.11 cannot be copied, and are in",
              ". Wait until they have expired, or delete them.",
              [](const SurveyedTopic& one) { return one.old_partitions > 0; });
  name_topics(result.warnings, source, "The permission Read and the format could not be checked in all partitions of",
              ".", [](const SurveyedTopic& one) { return one.unsampled_partitions > 0; });
  name_topics(result.warnings, source, "The records in tiered storage are copied too, for",
              ". Unless the copies are tiered, they need that space on the brokers' disks.",
              [](const SurveyedTopic& one) { return one.is_tiered; });
  std::map<std::string, std::vector<std::string>> topics_without;
  for (const SurveyedTopic& topic : source.topics) {
    for (const std::string& setting : topic.left_out) topics_without[setting].push_back(topic.name);
  }
  for (const auto& [setting, topics] : topics_without) result.left_out.push_back(first_names(topics) + ": " + setting);
}

void assess_time(const MirrorDefinition& definition, const SourceSurvey& source, MirrorAssessment& result) {
  constexpr double kTimeMsMax = 1e15;
  const auto limit = static_cast<double>(definition.bytes_per_second);
  const double speed = limit > 0 ? std::min(limit, source.read_bytes_per_second) : source.read_bytes_per_second;
  const std::string writes = size_text(result.bytes_per_second) + "/s that producers write";
  if (limit > 0 && limit <= result.bytes_per_second) {
    result.problems.push_back("The copy would never catch up, because --bytes-per-second is below the " + writes + ".");
  } else if (speed > result.bytes_per_second) {
    result.copy_ms =
        static_cast<int64_t>(std::min(1000 * result.bytes / (speed - result.bytes_per_second), kTimeMsMax));
  } else if (speed > 0) {
    result.warnings.push_back("One connection from this machine reads less than the " + writes +
                              ". The copy catches up only if the brokers together read faster.");
  }
}

void assess_target(const SourceSurvey& source, const TargetSurvey& target, const std::string& name,
                   MirrorAssessment& result) {
  constexpr double kFullShare = 0.7;
  std::vector<std::string>& problems = result.problems;
  if (!source.cluster_id.empty() && target.cluster_id == source.cluster_id) {
    problems.emplace_back("The target has the same cluster ID as the source.");
    return;
  }
  if (target.feature_level < 0) {
    problems.emplace_back("The target is not a Millrace cluster.");
  } else if (target.feature_level < kMirrorLevel) {
    problems.push_back("Mirrors need the feature level " + std::to_string(kMirrorLevel) +
                       " of millrace.version, but the target has " + std::to_string(target.feature_level) +
                       ". Finish its upgrade first.");
  }
  if (target.brokers < result.replication_factor) {
    problems.push_back("The target has " + count_text(target.brokers, "broker") + ", too few for " +
                       count_text(result.replication_factor, "replica") + ".");
  }
  std::map<std::string, Uuid> ids;
  for (const admin::TopicDescription& topic : target.topics) ids[topic.name] = topic.id;
  const auto is_of_tenant = [&](const SurveyedTopic& one) {
    const auto found = target.tenants_copies.find(one.name);
    return found != target.tenants_copies.end() && found->second.source_cluster_id == source.cluster_id;
  };
  const auto is_copy = [&](const SurveyedTopic& one) {
    if (is_of_tenant(one)) {
      const std::string& mirror = target.tenants_copies.at(one.name).mirror;
      return mirror == name || mirror.ends_with("_" + name);
    }
    return one.id != Uuid() && ids.contains(one.name) && ids.at(one.name) == one.id;
  };
  name_topics(problems, source, "The target already has its own", ", which the mirror would skip.",
              [&](const SurveyedTopic& one) { return ids.contains(one.name) && !is_of_tenant(one) && !is_copy(one); });
  name_topics(problems, source, "A tenant's mirror has already copied",
              ", which another mirror would skip. To check the tenant's mirror, give its name.",
              [&](const SurveyedTopic& one) { return is_of_tenant(one) && !is_copy(one); });
  // The name alone does not tell which namespace's KafkaMirror is meant.
  const auto is_guessed = [&](const SurveyedTopic& one) {
    return is_of_tenant(one) && is_copy(one) && target.tenants_copies.at(one.name).mirror != name;
  };
  name_topics(result.warnings, source, "The target already has a copy of", ".",
              [&](const SurveyedTopic& one) { return is_copy(one) && !is_guessed(one); });
  name_topics(result.warnings, source, "A tenant's KafkaMirror " + name + " has already copied",
              ", which a new mirror would skip even with the same name.", is_guessed);
  double needed = 0;
  for (const SurveyedTopic& topic : source.topics)
    needed += is_copy(topic) ? 0 : topic.bytes * result.replication_factor;
  const std::string space =
      "The copies need " + size_text(needed) + ", and the target has " + size_text(target.free_bytes) + " free.";
  if (target.free_bytes < 0) {
    result.warnings.emplace_back("The target does not report its free disk space to this login.");
  } else if (needed > kFullShare * target.free_bytes) {
    (needed > target.free_bytes ? problems : result.warnings).push_back(space);
  }
}

}  // namespace

bool brings_schemas(const MirrorDefinition& definition, const SourceSurvey& source) {
  return !definition.schemas_url.empty() ||
         std::any_of(source.topics.begin(), source.topics.end(),
                     [](const SurveyedTopic& one) { return one.name == metadata::kSchemasTopic; });
}

MirrorAssessment assess_mirror(const MirrorDefinition& definition, const SourceSurvey& source,
                               const std::optional<TargetSurvey>& target, const std::string& name) {
  MirrorAssessment result;
  for (const SurveyedTopic& topic : source.topics) {
    result.partitions += topic.partitions;
    result.bytes += topic.bytes;
    result.bytes_per_second += topic.bytes_per_second;
    result.is_size_estimated = result.is_size_estimated || topic.is_size_estimated;
  }
  result.replication_factor = kUsualReplicas;
  if (target) {
    result.replication_factor =
        target->replication_factor > 0 ? target->replication_factor : std::clamp(target->brokers, 1, kUsualReplicas);
  }
  if (definition.replication_factor > 0) result.replication_factor = definition.replication_factor;
  assess_permissions(definition, source, result);
  assess_selection(definition, source, result);
  assess_time(definition, source, result);
  if (target) assess_target(source, *target, name, result);
  return result;
}

}  // namespace millrace::cli
