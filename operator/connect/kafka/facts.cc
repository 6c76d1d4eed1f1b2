#include "operator/connect/kafka/facts.h"

#include <algorithm>
#include <optional>

#include "broker/base/strings.h"
#include "broker/kafka_client/admin/acls.h"
#include "broker/kafka_client/admin/admin_requests.h"
#include "broker/kafka_client/cluster.h"
#include "broker/kafka_client/requests.h"
#include "broker/protocol/messages/manage_mirrors.h"
#include "broker/protocol/mirror_api.h"
#include "operator/connect/kafka/connector_names.h"
#include "operator/connect/kafka/permissions.h"
#include "operator/connect/kafka/sink_lags.h"
#include "operator/connect/kafka/used_topics.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/observe/observe.h"
#include "operator/plan/topics/topic_plan.h"

namespace millrace::kafka_connect {
namespace {

// No ACL applies to the operator, and a team controls what its workers report and what their status topic contains.
bool may_see_topic(const Group& group, const std::string& topic) {
  const std::string& name_space = group.connect.name_space;
  return name_space == group.cluster->name_space ||
         api::why_name_is_refused(group.cluster->namespace_prefixes, name_space, topic).empty();
}

// The topics that the workers create if they are missing.
std::vector<std::string> topics_created_by(const Group& group, const std::vector<ConnectorUse>& connectors) {
  std::set<std::string> topics{group.names.config_topic, group.names.offset_topic, group.names.status_topic};
  for (const ConnectorUse& connector : connectors) {
    const ConnectorNames names = names_used_by(connector);
    topics.insert({names.dead_letter_topic, names.offset_topic, names.creates_output ? names.output : ""});
    topics.insert(connector.denied_topics.begin(), connector.denied_topics.end());
  }
  std::erase_if(topics, [&](const std::string& name) { return !is_valid_topic(name) || !may_see_topic(group, name); });
  return {topics.begin(), topics.end()};
}

// Nothing if the operator cannot know the connector's lag, or must not tell it.
std::optional<SinkInput> sink_input_of(const ConnectorUse& connector, const Group& group, const KafkaFacts& facts) {
  constexpr size_t kGroupBytesMax = 1024;  // A name that cannot be encoded would fail the request for all sinks.
  if (!connector.is_sink || overrides_client(connector, "bootstrap.servers")) return std::nullopt;
  if (!why_connector_is_refused(connector, group).empty()) return std::nullopt;
  const ConnectorNames names = names_used_by(connector);
  SinkInput sink{connector.name, consumer_group_of(connector), names.inputs};
  if (is_resolved_by_workers(sink.group) || sink.group.size() > kGroupBytesMax) return std::nullopt;
  std::erase_if(sink.topics, [](const std::string& name) { return !is_valid_topic(name); });
  sink.adds_committed_topics = !names.input_pattern.empty() || sink.topics.size() < names.inputs.size();
  if (!is_resolved_by_workers(names.input_pattern)) sink.pattern = names.input_pattern;
  if (const auto used = facts.topics.find(connector.name); used != facts.topics.end() && !sink.pattern.empty()) {
    sink.topics = used->second;
  }
  std::string reset = trimmed_property(connector.config, "consumer.override.auto.offset.reset");
  if (reset.empty()) reset = trimmed_property(group.connect.config, "consumer.auto.offset.reset");
  sink.starts_at_end = equal_ignoring_case(reset, "latest");
  sink.may_see = [&group](const std::string& topic) { return may_see_topic(group, topic); };
  return sink;
}

constexpr const char* kTopicOwner = "millrace.owner.namespace";
constexpr const char* kTopicCleanup = "cleanup.policy";
constexpr const char* kKeyValidation = "confluent.key.schema.validation";
constexpr const char* kValueValidation = "confluent.value.schema.validation";

// Continues a sentence that begins with the topic.
std::string flaw_of_topic(const admin::TopicDescription& topic, const std::vector<kafka_client::ConfigEntry>& config,
                          const Group& group) {
  const std::string owner = kafka_client::value_of(config, kTopicOwner);
  // The cluster's administrators may create the topics for a team.
  if (owner != group.connect.cluster.name_space &&
      !plan::may_manage(group.connect.name_space, owner, group.connect.cluster)) {
    return "belongs to namespace " + owner + ". Create the KafkaConnect again with other topics";
  }
  if (topic.name == group.names.config_topic && topic.partition_count() != 1) {
    return "has " + std::to_string(topic.partition_count()) +
           " partitions, but the workers' config topic must have exactly one. Delete the topic, or create the "
           "KafkaConnect again with another spec.configStorageTopic";
  }
  if (const std::string policy = kafka_client::value_of(config, kTopicCleanup); policy != "compact") {
    return "has cleanup.policy=" + policy + ", so the workers would lose their state. Set it to compact";
  }
  for (const char* const key : {kKeyValidation, kValueValidation}) {
    if (kafka_client::value_of(config, key) == "true") {
      return std::string("rejects the workers' records, which have no schema. Set ") + key + " to false";
    }
  }
  return {};
}

Result<std::string> find_trashed_storage(admin::Client& kafka, const std::string& topic) {
  TRY_ASSIGN(const std::optional<admin::DeletedTopic> deleted, kafka.describe_deleted(topic));
  if (!deleted) return std::string();
  return "topic " + topic +
         " was deleted with the workers' state. Scale the workers to 0, delete any new topic of that name, and run "
         "`millrace topic undelete " +
         deleted->id.to_string() + "`";
}

Result<std::string> find_mirrored_storage(admin::Client& kafka, const GroupNames& names) {
  namespace state = protocol::mirror_state;
  protocol::ManageMirrorsRequest request;
  request.action = static_cast<int8_t>(protocol::MirrorAction::list);
  const Result<protocol::ManageMirrorsResponse> response = kafka.manage_mirrors(request);
  if (!response && response.error().code == Errc::unsupported_version) return std::string();
  if (!response) return response.error();
  TRY(kafka_client::accepted(*response, "mirrors"));
  for (const auto& mirror : response->mirrors) {
    for (const auto& topic : mirror.topics) {
      if (topic.state == state::kPromoted || topic.state == state::kSkipped || topic.state == state::kDeleted) continue;
      if (!names.has_topic(topic.name)) continue;
      return "topic " + topic.name + " is read-only, because it belongs to mirror " + mirror.name +
             ". To run the workers in this cluster, stop those of the other cluster and promote the mirror";
    }
  }
  return std::string();
}

// Why one of the topics in which the workers keep their state is unfit, and the remedy; "" if none is. `view` must have
// asked for all three.
Result<std::string> check_storage_topics(kafka_client::Cluster& cluster, admin::Client& kafka,
                                         const kafka_client::ClusterView& view, const Group& group) {
  for (const admin::TopicDescription& topic : view.topics) {
    if (!group.names.has_topic(topic.name)) continue;
    protocol::DescribeConfigsRequest request;
    kafka_client::add_resource(request, admin::topic_resource(topic.name),
                               std::vector<std::string>{kTopicOwner, kTopicCleanup, kKeyValidation, kValueValidation});
    TRY_ASSIGN(const protocol::DescribeConfigsResponse response, kafka_client::ask_any(cluster, request));
    if (response.results.empty()) return kafka_client::unanswered(topic.name);
    TRY(kafka_client::accepted(response.results.front(), topic.name));
    const std::vector<kafka_client::ConfigEntry> config = kafka_client::entries_of(response.results.front());
    // Running workers make the brokers create a deleted topic again, with the default policy. Correcting only the
    // policy would lose their state.
    if (!group.workers.empty() && kafka_client::value_of(config, kTopicCleanup) == "delete") {
      Result<std::string> trashed = find_trashed_storage(kafka, topic.name);
      if (!trashed || !trashed->empty()) return trashed;
    }
    const std::string flaw = flaw_of_topic(topic, config, group);
    if (!flaw.empty()) return "topic " + topic.name + " " + flaw;
  }
  // A worker becomes ready only after it has created its topics.
  const bool is_running = std::ranges::any_of(group.workers, &Worker::is_ready);
  for (const auto& [topic, error] : view.errors) {
    if (!is_running || !group.names.has_topic(topic)) continue;
    Result<std::string> trashed = find_trashed_storage(kafka, topic);
    if (!trashed || !trashed->empty()) return trashed;
  }
  return find_mirrored_storage(kafka, group.names);
}

class FactsReader {
 public:
  FactsReader(kube::Client& kube, const admin::WireOptions& wire) : kube_(kube), wire_(wire) {}

  KafkaFacts read(const Group& group, const std::vector<ConnectorUse>& connectors) {
    if (!group.cluster || group.names.id.empty()) {
      known_ = Known();
      return {};
    }
    const std::string subject = group.cluster->uid + " " + group.connect.uid + " " + group.principal;
    if (subject != known_.subject) known_ = Known{.subject = subject};
    if (const TimePoint began = now(); began >= known_.next_reading) {
      deadline_ = began + kReadingMax;
      // New connections pick up new addresses and renewed keys.
      if (!refresh(group, connectors) || began - known_.connected_at >= kConnectionsKept) {
        known_.cluster.reset();
        known_.kafka.reset();
      }
      // Brokers that hang must leave the thread time for its connectors.
      known_.next_reading = now() + std::max<Duration>(kFreshFor, 2 * (now() - began));
    }
    forget_stale_facts();
    return known_.facts;
  }

 private:
  static constexpr std::chrono::seconds kReadingMax{4};
  static constexpr std::chrono::seconds kFreshFor{2};
  static constexpr std::chrono::seconds kFactsKept{60};
  static constexpr std::chrono::minutes kConnectionsKept{5};
  static constexpr size_t kAclsMax = 20'000;

  struct Known {
    std::string subject{};
    KafkaFacts facts{};
    TimePoint next_reading{}, connected_at{}, storage_at{}, acls_at{}, used_at{};
    std::map<std::string, TimePoint> lags_at{};
    std::unique_ptr<kafka_client::Cluster> cluster{};
    std::unique_ptr<admin::Client> kafka{};
    UsedTopics used{};
    SinkLags lags{};
  };

  TimePoint now() const { return wire_.clock->now(); }

  Status connect(const Group& group) {
    TRY_ASSIGN(const auto pods, controller::observe_pods(kube_, group.cluster->name_space, group.cluster->name));
    std::string bootstrap = controller::bootstrap_of(*group.cluster, pods);
    kafka_client::Transport transport{.network = wire_.network,
                                      .loop = wire_.loop,
                                      .waiter = std::make_shared<kafka_client::Waiter>(
                                          *wire_.clock, [this] { return now() >= deadline_; }, wire_.run_loop),
                                      .client_id = "millrace-operator",
                                      .connect_timeout = kReadingMax / 2,
                                      .request_timeout = kReadingMax / 2,
                                      .explains_errors = false};
    if (bootstrap.starts_with(controller::KafkaClients::kWithTls)) {
      bootstrap.erase(0, controller::KafkaClients::kWithTls.size());
      TRY_ASSIGN(const tls::Material keys, controller::read_operator_keys(kube_, group.connect.cluster));
      TRY_ASSIGN(transport.encryption, tls::Context::for_client(keys));
    }
    if (bootstrap.empty()) return Error{Errc::connection_refused, "no broker is ready"};
    TRY_ASSIGN(std::vector<io::Endpoint> brokers, admin::parse_bootstrap(bootstrap));
    std::swap(brokers.front(), brokers[connections_++ % brokers.size()]);  // The last one may hang.
    known_.cluster = std::make_unique<kafka_client::Cluster>(transport, brokers);
    known_.kafka = std::make_unique<admin::WireClient>(transport, brokers, admin::WireClient::Denial::is_transient);
    known_.connected_at = now();
    return ok();
  }

  // Returns whether all has worked. A part that fails does not keep the others from being read.
  bool refresh(const Group& group, const std::vector<ConnectorUse>& connectors) {
    if (!known_.cluster && !connect(group)) return false;
    const Result<kafka_client::ClusterView> view = known_.cluster->view(topics_created_by(group, connectors));
    if (!view) return false;
    known_.facts.absent_topics.clear();
    for (const auto& [topic, code] : view->errors) {
      if (!kafka_client::is_code(code, protocol::ErrorCode::unknown_topic_or_partition)) return false;
      known_.facts.absent_topics.insert(topic);
    }
    const Status acls = refresh_acls(group);
    const Status storage = refresh_storage(group, *view);
    const Status lags = refresh_lags(group, connectors);
    const Status used = refresh_used_topics(group, *view);
    return acls && storage && lags && used;
  }

  Status refresh_acls(const Group& group) {
    const api::Authorization& spec = group.cluster->authorization;
    if (!spec.enabled || group.principal.empty()) {
      known_.facts.acls.reset();
      return ok();
    }
    std::vector<acl::Acl> acls;
    for (const std::string& principal : {group.principal, std::string(acl::kAnyone)}) {
      kafka_client::AclFilter filter = acl::resource_filter();
      // With allowIfNoAcl, the ACL of any user closes a resource.
      if (!spec.allow_if_no_acl) filter.principal = principal;
      const Result<std::vector<acl::Acl>> listed = list_acls(*known_.cluster, filter);
      if (!listed && listed.error().code != Errc::policy_violation) return listed.error();
      if (!listed || listed->size() > kAclsMax) {
        known_.facts.acls.reset();
        return ok();
      }
      acls.insert(acls.end(), listed->begin(), listed->end());
      if (!filter.principal) break;
    }
    known_.facts.acls = std::make_shared<const std::vector<acl::Acl>>(std::move(acls));
    known_.acls_at = now();
    return ok();
  }

  Status refresh_storage(const Group& group, const kafka_client::ClusterView& view) {
    TRY_ASSIGN(known_.facts.topic_problem, check_storage_topics(*known_.cluster, *known_.kafka, view, group));
    known_.facts.has_checked_topics = true;
    known_.storage_at = now();
    return ok();
  }

  Status refresh_lags(const Group& group, const std::vector<ConnectorUse>& connectors) {
    std::vector<SinkInput> sinks;
    for (const ConnectorUse& connector : connectors) {
      if (auto sink = sink_input_of(connector, group, known_.facts)) sinks.push_back(*std::move(sink));
    }
    TRY_ASSIGN(const auto lags, known_.lags.measure(*known_.cluster, sinks));
    for (const auto& [connector, lag] : lags) {
      known_.facts.lags[connector] = lag;
      known_.lags_at[connector] = now();
    }
    return ok();
  }

  Status refresh_used_topics(const Group& group, const kafka_client::ClusterView& view) {
    // An unfit topic may belong to another team.
    if (!known_.facts.has_checked_topics || !known_.facts.topic_problem.empty()) return ok();
    for (const admin::TopicDescription& topic : view.topics) {
      if (topic.name != group.names.status_topic) continue;
      TRY_ASSIGN(const bool is_current, known_.used.catch_up(*known_.cluster, topic));
      if (!is_current) break;
      known_.facts.topics = known_.used.by_connector();
      known_.facts.task_times = known_.used.task_times();
      known_.facts.has_used_topics = true;
      known_.used_at = now();
    }
    return ok();
  }

  void forget_stale_facts() {
    KafkaFacts& facts = known_.facts;
    const TimePoint oldest = now() - kFactsKept;
    if (known_.acls_at < oldest) facts.acls.reset();
    if (known_.storage_at < oldest) {
      facts.has_checked_topics = false;
      facts.topic_problem.clear();
    }
    if (known_.used_at < oldest) {
      facts.has_used_topics = false;
      facts.topics.clear();
      facts.task_times.clear();
    }
    std::erase_if(known_.lags_at, [&](const auto& one) { return one.second < oldest; });
    std::erase_if(facts.lags, [&](const auto& one) { return !known_.lags_at.contains(one.first); });
  }

  kube::Client& kube_;
  const admin::WireOptions wire_;
  TimePoint deadline_{};
  size_t connections_ = 0;
  Known known_;
};

}  // namespace

KafkaReader kafka_reader(kube::Client& kube, const admin::WireOptions& wire) {
  return
      [reader = std::make_shared<FactsReader>(kube, wire)](
          const Group& group, const std::vector<ConnectorUse>& connectors) { return reader->read(group, connectors); };
}

}  // namespace millrace::kafka_connect
