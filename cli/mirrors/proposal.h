#pragma once

#include <cstdint>
#include <string>

#include "cli/mirrors/mirror_options.h"
#include "cli/mirrors/source_survey.h"

// The manifests that `mirror check` proposes. Pure.
namespace millrace::cli {

struct ProposedCluster {
  int64_t brokers = 0;
  // Of each broker:
  int64_t disk_gib = 0;
  int64_t millicores = 0;
  int64_t memory_gib = 0;
};

// Sizes a cluster for the selected topics, under the assumptions that proposed_manifests() lists.
ProposedCluster propose_cluster(const SourceSurvey& source, int32_t replication_factor);

// A KafkaCluster and a KafkaMirror in YAML, with comments that explain the assumptions. It has no secret. The mirror is
// called `name`.
std::string proposed_manifests(const std::string& name, const std::string& cluster_name,
                               const MirrorDefinition& definition, const SourceSurvey& source);

}  // namespace millrace::cli
