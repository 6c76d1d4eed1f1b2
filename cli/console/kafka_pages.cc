#include "cli/console/kafka_pages.h"

#include "broker/kafka_client/features.h"
#include "broker/kafka_client/records/offsets.h"
#include "broker/protocol/messages/describe_cluster.h"
#include "cli/cluster/health.h"
#include "cli/console/paging.h"
#include "cli/groups/group_lags.h"
#include "cli/groups/group_view.h"
#include "cli/topics/topic_view.h"
#include "operator/plan/observed.h"

namespace millrace::cli {

namespace {

using console::Arguments;
using nlohmann::json;

// Brokers do not mark the topic of a schema registry as internal.
bool is_hidden_topic(const admin::TopicDescription& topic) {
  return topic.is_internal || topic.name == plan::kSchemasTopic;
}

std::map<std::string, int64_t> topic_sizes(Session& session, const std::vector<admin::TopicDescription>& topics) {
  std::vector<kafka_client::TopicPartition> partitions;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) partitions.push_back({topic.name, partition.index});
  }
  std::map<std::string, int64_t> sizes;
  for (const auto& [partition, bytes] : kafka_client::sizes_of(session.cluster(), partitions))
    sizes[partition.topic] += bytes;
  return sizes;
}

// One partition without a leader is worse than any number that are under-replicated.
int64_t health_rank(const json& topic) {
  return (topic.at("withoutLeader").get<int64_t>() << 32) + topic.at("notInSync").get<int64_t>();
}

Result<bool> is_assigned_to(Session& session, const std::string& group, const std::string& topic) {
  TRY_ASSIGN(const auto found, kafka_client::describe_group(session.cluster(), group));
  for (const auto& member : found.members) {
    for (const auto& partition : member.partitions) {
      if (partition.topic == topic) return true;
    }
  }
  return false;
}

Result<std::vector<std::string>> requested_names(const Arguments& given) {
  std::vector<std::string> names = given.list("names");
  if (names.size() > kPageRows ||
      std::any_of(names.begin(), names.end(), [](const auto& one) { return one.size() > INT16_MAX; })) {
    return Error{Errc::invalid_argument, "a request may have at most 25 names of 32,767 bytes"};
  }
  return names;
}

}  // namespace

PageResult overview_page(Session& session, const Arguments&) {
  TRY_ASSIGN(const kafka_client::ClusterView seen, session.cluster().view(std::nullopt));
  int topics = 0, partitions = 0, without_leader = 0, not_in_sync = 0;
  for (const auto& topic : seen.topics) {
    topics += is_hidden_topic(topic) ? 0 : 1;
    for (const auto& partition : topic.partitions) {
      ++partitions;
      if (partition.leader == kNoBroker) ++without_leader;
      if (partition.leader != kNoBroker && partition.in_sync.size() < partition.replicas.size()) ++not_in_sync;
    }
  }
  json brokers = json::array();
  for (const auto& [id, one] : brokers_in(seen)) {
    const bool is_up = one.state == "up";
    brokers.push_back({{"id", id.value()}, {"up", is_up}, {"leaders", one.leaders}, {"partitions", one.replicas}});
    if (is_up) brokers.back().update({{"rack", one.rack}, {"kafka", one.address}});
  }
  return json{{"clusterId", seen.cluster_id}, {"brokers", std::move(brokers)},   {"topics", topics},
              {"partitions", partitions},     {"withoutLeader", without_leader}, {"notInSync", not_in_sync}};
}

PageResult topics_page(Session& session, const Arguments& given) {
  TRY_ASSIGN(kafka_client::ClusterView seen, session.cluster().view(std::nullopt));
  if (!given.flag("internal")) std::erase_if(seen.topics, is_hidden_topic);
  if (given.flag("unhealthy")) std::erase_if(seen.topics, [](const auto& one) { return health_of(one) == "ok"; });
  const std::string column = sorted_column(given);
  std::map<std::string, int64_t> sizes;
  if (column == "size") sizes = topic_sizes(session, seen.topics);
  std::vector<ListedRow> rows;
  for (const auto& topic : seen.topics) {
    ListedRow row{rows.size(), topic.name};
    if (column == "partitions" || column == "replicas") row.number = summary_json(topic).at(column).get<int64_t>();
    if (column == "health") row.number = health_rank(summary_json(topic));
    if (sizes.contains(topic.name)) row.number = sizes.at(topic.name);
    rows.push_back(row);
  }
  return one_page(std::move(rows), given, [&](size_t i) { return summary_json(seen.topics[i]); });
}

PageResult groups_page(Session& session, const Arguments& given) {
  constexpr Duration kSurveyMax = std::chrono::seconds(5);
  TRY_ASSIGN(const auto groups, kafka_client::list_groups(session.cluster()));
  const std::string column = sorted_column(given), topic = given.text("topic");
  const Clock& clock = session.world().clock;
  const TimePoint deadline = clock.now() + kSurveyMax;
  std::vector<GroupLag> lags(groups.size());
  if (column == "lag" || !topic.empty()) lags = measure_group_lags(session.cluster(), groups, kSurveyMax, topic);
  bool is_partial = false;
  std::vector<ListedRow> rows;
  for (size_t i = 0; i < groups.size(); ++i) {
    const kafka_client::GroupSummary& group = groups[i];
    is_partial |= lags[i].is_partial && !lags[i].has_partitions;
    if (!topic.empty() && !lags[i].has_partitions) {  // It may read the topic without committing.
      if (group.state == "Empty") continue;
      const Result<bool> reads =
          clock.now() < deadline ? is_assigned_to(session, group.id, topic) : Result<bool>(Errc::timed_out);
      is_partial |= !reads.has_value();
      if (!reads.has_value() || !*reads) continue;
    }
    rows.push_back({i, group.id});
    if (column == "state") rows.back().text = group.state;
    if (column == "type") rows.back().text = group.type;
    if (column == "lag") rows.back().number = lags[i].records;
  }
  PageResult page = one_page(std::move(rows), given, [&](size_t i) { return group_json(groups[i]); });
  if (page) (*page)["partial"] = is_partial;
  return page;
}

PageResult topic_details(Session& session, const Arguments& given) {
  TRY_ASSIGN(const auto names, requested_names(given));
  TRY_ASSIGN(const kafka_client::ClusterView seen, session.cluster().view(names));
  json rows = details_json(session.cluster(), seen.topics);
  for (const auto& [name, code] : seen.errors) {
    rows.push_back({{"name", name}, {"message", kafka_client::topic_error(name, code).context}});
  }
  return rows;
}

PageResult group_details(Session& session, const Arguments& given) {
  TRY_ASSIGN(const auto names, requested_names(given));
  const Clock& clock = session.world().clock;
  const TimePoint deadline = clock.now() + std::chrono::seconds(10);
  json rows = json::array();
  for (const std::string& name : names) {
    Result<std::unique_ptr<GroupView>> view =
        Error{Errc::timed_out, "the brokers were too slow to describe this group"};
    if (clock.now() < deadline) view = view_group(session, name);
    if (view) measure_lag(session, **view);
    rows.push_back(view ? group_json(**view) : json{{"group", name}, {"message", view.error().context}});
  }
  return rows;
}

PageResult certificates_page(Session& session, const Arguments&) {
  TRY_ASSIGN(const tls::Material material, tls_material(session.world().fs, session.settings()));
  json rows = json::array();
  for (const auto& [use, pem] :
       {std::pair("Trusted CA", material.trusted), {"Client certificate", material.own.chain}}) {
    for (const tls::CertificateFacts& one : tls::facts_of(pem)) {
      rows.push_back({{"use", use}, {"subject", one.subject}, {"expires", one.expires_ms}});
    }
  }
  return rows;
}

Result<bool> is_millrace(Session& session) {
  TRY_ASSIGN(kafka_client::Connection* const broker, session.cluster().any());
  TRY_ASSIGN(const auto answer, broker->call(kafka_client::features_request()));
  return kafka_client::supports_level(answer, 0);
}

Status check_describe_cluster(Session& session) {
  constexpr int32_t kDescribeBit = 1 << 8;
  TRY_ASSIGN(kafka_client::Connection* const broker, session.cluster().any());
  TRY_ASSIGN(const auto answer,
             broker->call(protocol::DescribeClusterRequest{.include_cluster_authorized_operations = true}));
  if (answer.error_code == 0 && (answer.cluster_authorized_operations & kDescribeBit) != 0) return ok();
  return Error{Errc::permission_denied, "you need the permission Describe on the cluster to see this"};
}

}  // namespace millrace::cli
