#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/mirrors/mirror_options.h"
#include "cli/mirrors/source_survey.h"

// Judges whether a mirror can work, and what it needs. Pure.
namespace millrace::cli {

inline constexpr int32_t kUsualReplicas = 3;

struct MirrorAssessment {
  int64_t partitions = 0;
  double bytes = 0;  // of one replica of each partition
  bool is_size_estimated = false;
  double bytes_per_second = 0;  // that producers write
  int32_t replication_factor = 0;
  int64_t copy_ms = -1;               // until the copy has caught up; -1: unknown, or never
  std::vector<std::string> problems;  // The mirror would fail, or lack a selected topic or group.
  std::vector<std::string> warnings;
  std::vector<std::string> left_out;  // settings, each with its topics and the reason

  double disk_bytes() const { return bytes * replication_factor; }
};

bool brings_schemas(const MirrorDefinition& definition, const SourceSurvey& source);
// `name` is that of the mirror or its KafkaMirror, which may exist already.
MirrorAssessment assess_mirror(const MirrorDefinition& definition, const SourceSurvey& source,
                               const std::optional<TargetSurvey>& target, const std::string& name = {});

}  // namespace millrace::cli
