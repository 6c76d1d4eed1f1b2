#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/uuid.h"
#include "broker/kafka_client/cluster.h"

// What `mirror check` learns of a source and a target. It changes nothing in either cluster.
namespace millrace::cli {

struct SurveyedTopic {
  std::string name;
  Uuid id{};
  int32_t partitions = 0;
  bool may_read = true;
  bool may_describe_configs = true;
  std::vector<std::string> left_out{};  // settings, each with the reason
  int64_t retention_ms = -1;            // -1: unlimited or unknown
  bool is_tiered = false;
  int32_t old_partitions = 0;        // those with records in a format before version 2
  int32_t unsampled_partitions = 0;  // partitions that have records, but gave no sample before the timeout
  // These count one replica of each partition.
  double bytes = 0;
  bool is_size_estimated = false;
  double bytes_per_second = 0;  // the higher of the rate during the survey and the average of the last hour
  double batches_per_second = 0;
};

struct SourceSurvey {
  std::string cluster_id{};
  int32_t brokers = 0;
  bool has_mirrors = false;  // it is Millrace, and can become a standby
  // Permissions on the cluster.
  bool may_describe = true;
  bool may_describe_configs = true;
  bool may_alter = true;
  std::vector<SurveyedTopic> topics{};
  int32_t groups = 0;
  std::vector<std::string> denied_groups{};
  double read_bytes_per_second = 0;  // from one broker over one connection; 0: there was nothing to read
  bool has_schemas_topic = false;    // whether it is selected or not
  std::string registry_problem{};
};

// It has another topic ID than its original.
struct TenantsCopy {
  std::string mirror;  // NAMESPACE_NAME
  std::string source_cluster_id;
};

struct TargetSurvey {
  std::string cluster_id{};
  int32_t brokers = 0;
  int16_t feature_level = -1;       // of millrace.version; -1: it is not Millrace
  int32_t replication_factor = -1;  // the default; -1: unknown
  double free_bytes = -1;           // on all brokers together; -1: unknown
  std::vector<admin::TopicDescription> topics{};
  std::map<std::string, TenantsCopy> tenants_copies{};  // by topic
};

using NameFilter = std::function<bool(const std::string&)>;

// Watches the writes for at least `window`. Reading samples takes at most about 25 s more. An empty `has_group` selects
// no group. Errors have complete messages; a missing permission is not an error.
Result<SourceSurvey> survey_source(kafka_client::Cluster& source, const NameFilter& has_topic,
                                   const NameFilter& has_group, Duration window);
Result<TargetSurvey> survey_target(kafka_client::Cluster& target);

}  // namespace millrace::cli
