// Reads the state of a cluster from its brokers, and asks their controller for permits.

#include <algorithm>
#include <utility>

#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/desired/security.h"
#include "operator/plan/cluster/cluster_restart.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout/cluster_rollout.h"

namespace millrace::controller {

namespace {

// While a call waits, passes over other clusters and the operator's stop may wait, too.
constexpr std::chrono::milliseconds kCallTime{5'000};
constexpr std::chrono::milliseconds kAttemptTime{2'000};

// Address of a pod's broker for other brokers and operators; the host is "" while it is unknown.
io::Endpoint rpc_address(const api::KafkaCluster& cluster, const plan::PodFacts& pod) {
  if (pod.local_ports.empty()) return {desired::pod_host(cluster, pod.ordinal), desired::kRpcPort};
  const auto port = pod.local_ports.find(std::string(desired::kRpcPortName));
  if (port == pod.local_ports.end()) return {};
  return {"127.0.0.1", static_cast<uint16_t>(port->second)};
}

Result<LentBrokers> brokers_among(KafkaClients& clients, const api::KafkaCluster& cluster,
                                  const plan::ClusterObserved& observed, const std::vector<plan::PodFacts>& pods) {
  admin::ClusterAdminOptions options{
      .cluster_id = plan::cluster_id_of(cluster, observed), .timeout = kCallTime, .attempt_timeout = kAttemptTime};
  for (const plan::PodFacts& pod : pods) {
    const io::Endpoint address = rpc_address(cluster, pod);
    if (pod.is_ready && !address.host.empty()) options.brokers.push_back(address);
  }
  if (options.brokers.empty()) return Error{Errc::connection_refused, "no broker is ready yet"};
  // Beside a broker without TLS, all brokers accept plain text. But its pod may be left over from a deleted cluster.
  const auto is_plain = [](const plan::PodFacts& pod) { return pod.broker_tls.empty(); };
  const auto needs_tls = [](const plan::PodFacts& pod) {
    return pod.is_ready && desired::broker_tls_of(pod.broker_tls) == desired::BrokerTls::require;
  };
  const bool has_tls = std::ranges::none_of(pods, is_plain) || std::ranges::any_of(pods, needs_tls);
  return clients.brokers_of({"KafkaCluster", cluster.name_space, cluster.name}, options, has_tls);
}

// A broker that has just come back answers before its pod is known to be ready.
Result<LentBrokers> running_brokers(KafkaClients& clients, const api::KafkaCluster& cluster,
                                    const plan::ClusterObserved& observed) {
  std::vector<plan::PodFacts> running = observed.pods;
  for (plan::PodFacts& pod : running) pod.is_ready = !pod.is_deleting;
  return brokers_among(clients, cluster, observed, running);
}

std::string word(metadata::StopRule rule) {
  switch (rule) {
    case metadata::StopRule::unknown:
      return "Permit";
    case metadata::StopRule::other_permit:
      return "OtherPermit";
    case metadata::StopRule::min_insync:
      return "MinInsync";
    case metadata::StopRule::no_other_leader:
      return "NoOtherLeader";
    case metadata::StopRule::quorum_majority:
      return "QuorumMajority";
  }
  return "Permit";
}

void ask_to_stop(admin::ClusterAdmin& brokers, const api::KafkaCluster& cluster, const plan::ClusterObserved& observed,
                 plan::ControllerReply& answer) {
  // Waiting does not give a partition with a single replica a second one, so these prevent only a stop that
  // would delete them.
  const bool loses_data =
      answer.question.replaces_volume || plan::restarts_need_refill(plan::followed(cluster, observed), observed);
  const Result<metadata::MayStopReply> said = brokers.may_stop({.node = BrokerId(answer.question.broker),
                                                                .holder = plan::permit_holder(cluster),
                                                                .ttl = kPermitTime,
                                                                .accept_single_replicas = !loses_data});
  if (!said) {
    answer.error = said.error().to_string();
    return;
  }
  answer.is_granted = said->is_granted();
  answer.refusals_total = said->refusals_total;
  for (const metadata::StopRefusal& one : said->refusals) {
    answer.refusals.push_back({.rule = word(one.rule),
                               .partition = one.partition ? one.partition->to_string() : std::string(),
                               .words = one.words,
                               .since_ms = one.since_ms});
  }
}

void take_moves(const Result<metadata::MovePlan>& begun, plan::ControllerReply& answer) {
  if (!begun) {
    answer.error = begun.error().to_string();
    return;
  }
  answer.moves = begun->moving + begun->total();
  answer.moves_left = begun->left;
  answer.moves_remaining = begun->remaining;
}

// The topic with the most replicas. Of several, the first by name, so that repeated messages name the same topic.
std::optional<plan::WidestTopic> widest_of(admin::Client& kafka, const api::KafkaCluster& cluster) {
  const Result<std::vector<admin::TopicDescription>> topics = kafka.describe_topics();
  if (!topics) return std::nullopt;
  plan::WidestTopic widest;
  for (const admin::TopicDescription& topic : *topics) {
    if (topic.name == plan::kOffsetsTopic || topic.name == plan::kTransactionsTopic ||
        (cluster.schema_registry && topic.name == plan::kSchemasTopic))
      continue;  // their replicas follow the cluster's size
    int32_t replicas = 0;
    for (const admin::PartitionDescription& partition : topic.partitions) {
      replicas = std::max(replicas, static_cast<int32_t>(partition.replicas.size()));
    }
    const bool is_wider = replicas > widest.replicas || (replicas == widest.replicas && topic.name < widest.name);
    if (is_wider) widest = {topic.name, replicas};
  }
  return widest;
}

std::optional<plan::QuorumFacts> quorum_of(admin::Client& kafka) {
  // A broker with at most this many records less than the quorum counts as caught up.
  constexpr int64_t kLagMax = 100;
  const Result<admin::QuorumDescription> quorum = kafka.describe_quorum();
  if (!quorum) return std::nullopt;
  const auto facts = [&](const std::vector<admin::QuorumMember>& members) {
    std::vector<plan::QuorumMemberFacts> result;
    for (const admin::QuorumMember& one : members) {
      result.push_back({.id = one.id.value(),
                        .directory = one.directory.to_string(),
                        .is_caught_up = one.log_end >= 0 && one.log_end + kLagMax >= quorum->high_watermark});
    }
    return result;
  };
  return plan::QuorumFacts{.voters = facts(quorum->voters), .observers = facts(quorum->observers)};
}

std::optional<plan::OwnTopicFacts> own_topic_of(admin::Client& kafka, const api::KafkaCluster& cluster,
                                                std::string_view name) {
  Result<std::optional<admin::TopicDescription>> topic = kafka.describe_topic(std::string(name));
  if (!topic || !*topic) return std::nullopt;
  plan::OwnTopicFacts facts;
  if ((*topic)->replica_count() != plan::own_topic_replicas(cluster, name)) {
    Result<plan::ReplicaPlaces> places = places_of(kafka, cluster.replicas, *topic);
    if (!places || !*topic) return std::nullopt;
    facts.places = *std::move(places);
  }
  facts.replicas = (*topic)->replica_count();
  return facts;
}

// Whether the broker counts as running although no controller confirms it. During an election, and shortly before the
// controller unfences the broker, it does. After that, an isolated broker may need the restart to find the others.
bool is_here(const rpc::BrokerSelf& broker) {
  constexpr Timestamp kElectionsMaxMs = 15'000;
  return broker.isolated ? broker.now_ms - broker.isolated_since_ms < kElectionsMaxMs : !broker.fenced;
}

// The broker may have come back while the calls to the others failed. If it serves, it knows the controller.
void ask_it_itself(KafkaClients& clients, const api::KafkaCluster& cluster, const plan::ClusterObserved& observed,
                   plan::ControllerReply& answer) {
  const plan::PodFacts* const known = observed.find_pod(answer.question.broker);
  if (known == nullptr) return;
  plan::PodFacts pod = *known;
  pod.is_ready = true;
  const auto client = brokers_among(clients, cluster, observed, {pod});
  if (!client) return;
  plan::ControllerReply its{.question = answer.question};
  ask_to_stop(**client, cluster, observed, its);
  if (its.error.empty()) {
    answer = std::move(its);
    return;
  }
  for (const Result<rpc::BrokerSelf>& broker : (*client)->ask_each()) answer.is_here = broker && is_here(*broker);
}

void add_sizes(KafkaClients& clients, const api::KafkaCluster& cluster, plan::ClusterObserved& observed) {
  const auto client = brokers_of(clients, cluster, observed);
  if (!client) return;
  for (const Result<rpc::BrokerSelf>& self : (*client)->ask_each()) {
    if (self) observed.kafka.log_bytes[self->id] = self->log_bytes;
  }
}

void add_forecast(KafkaClients& clients, const api::KafkaCluster& cluster, int32_t brokers,
                  plan::ClusterObserved& observed) {
  const auto client = brokers_of(clients, cluster, observed);
  if (!client) return;
  if (Result<metadata::BalancePreview> forecast = (*client)->preview_balance({brokers})) {
    observed.forecast = *std::move(forecast);
  }
}

// Asks the brokers for their logs only if there are volumes without a broker, or if volumes may have been lost.
plan::KeptFacts kept_facts(KafkaClients& clients, const api::KafkaCluster& cluster,
                           const plan::ClusterObserved& observed) {
  plan::KeptFacts kept;
  if (!observed.claims.empty()) kept.brokers = observed.claims.back().ordinal + 1;
  const bool may_lack_some = plan::has_log(cluster, observed);
  if (!may_lack_some && kept.brokers <= plan::followed(cluster, observed).replicas) return kept;
  const auto brokers = running_brokers(clients, cluster, observed);
  if (!brokers) return kept;
  std::pair<int64_t, int64_t> newest{-1, -1};
  for (const Result<rpc::BrokerSelf>& broker : (*brokers)->ask_each()) {
    if (!broker) continue;
    const rpc::QuorumSelf& log = broker->quorum;
    kept.logs.push_back({broker->id.value(), log.last, log.last_term, log.is_log_aside});
    if (std::pair(log.last_term, log.last) <= newest) continue;
    newest = {log.last_term, log.last};
    kept.voters.clear();
    for (const metadata::VoterImage& voter : log.voters) kept.voters.push_back(voter.id.value());
  }
  std::sort(kept.logs.begin(), kept.logs.end(), [](const auto& a, const auto& b) { return a.broker < b.broker; });
  return kept;
}

// Reads the additional facts that the plan asks for, mostly over Kafka's protocol.
void look_further(KafkaClients& clients, const api::KafkaCluster& cluster, plan::ClusterObserved& observed) {
  const plan::NeededFacts needed = plan::needed_facts(cluster, observed);
  if (needed.sizes) add_sizes(clients, cluster, observed);
  observed.forecast.reset();
  if (needed.forecast) add_forecast(clients, cluster, *needed.forecast, observed);
  const bool needs_level = plan::needs_feature_level(cluster, observed);
  if (!needed.topics && !needed.quorum && !needed.live && !needed.offsets && !needs_level) return;
  const Result<LentKafka> kafka = client_of(clients, cluster, observed.pods);
  if (!kafka) return;
  if (needs_level) {
    if (const Result<int32_t> level = (*kafka)->describe_feature_level()) observed.feature_level = *level;
  }
  if (needed.topics) observed.widest = widest_of(**kafka, cluster);
  if (needed.quorum) observed.quorum = quorum_of(**kafka);
  if (needed.offsets) {
    observed.offsets = own_topic_of(**kafka, cluster, plan::kOffsetsTopic);
    observed.transactions = own_topic_of(**kafka, cluster, plan::kTransactionsTopic);
    if (cluster.schema_registry) observed.schemas = own_topic_of(**kafka, cluster, plan::kSchemasTopic);
  }
  if (!needed.live) return;
  if (Result<admin::Config> live = (*kafka)->describe_config({admin::ConfigResource::Type::broker, ""})) {
    observed.live = *std::move(live);
  }
}

}  // namespace

Result<LentBrokers> brokers_of(KafkaClients& clients, const api::KafkaCluster& cluster,
                               const plan::ClusterObserved& observed) {
  return brokers_among(clients, cluster, observed, observed.pods);
}

plan::KafkaFacts kafka_facts(KafkaClients& clients, const api::KafkaCluster& cluster,
                             const plan::ClusterObserved& observed) {
  const auto client = brokers_of(clients, cluster, observed);
  if (!client) return {.error = client.error().to_string()};
  const Result<metadata::ClusterReport> state = (*client)->describe();
  if (!state) return {.error = state.error().to_string()};
  plan::KafkaFacts facts{.is_reachable = true,
                         .cluster_id = state->cluster_id,
                         .no_controller = state->no_controller,
                         .controller = state->controller.value(),
                         .brokers = state->brokers,
                         .partitions = state->partitions,
                         .leaderless = state->leaderless,
                         .under_min_isr = state->under_min_isr,
                         .replicas_being_added = state->replicas_being_added,
                         .balancer = state->balancer,
                         .recovery = state->recovery,
                         .now_ms = state->now_ms};
  for (const metadata::VoterReport& voter : state->voters) {
    facts.voters.push_back(voter.id.value());
    if (!voter.live) facts.silent_voters.push_back(voter.id.value());
  }
  return facts;
}

plan::ControllerReply ask(KafkaClients& clients, const api::KafkaCluster& cluster,
                          const plan::ClusterObserved& observed, const plan::Question& question) {
  plan::ControllerReply answer{.question = question};
  auto client = brokers_of(clients, cluster, observed);
  if (!client) client = running_brokers(clients, cluster, observed);  // The list of pods may be outdated.
  if (!client) {
    answer.error = client.error().to_string();
    return answer;
  }
  switch (question.kind) {
    case plan::Question::Kind::may_stop:
      ask_to_stop(**client, cluster, observed, answer);
      if (!answer.error.empty()) ask_it_itself(clients, cluster, observed, answer);
      break;
    case plan::Question::Kind::rebalance:
      take_moves((*client)->rebalance(/*moves_max=*/0), answer);
      break;
    case plan::Question::Kind::count_moves:
      take_moves((*client)->plan_rebalance(), answer);
      break;
  }
  return answer;
}

void observe_brokers(KafkaClients& clients, const api::KafkaCluster& cluster, plan::ClusterObserved& observed) {
  observed.kafka = kafka_facts(clients, cluster, observed);
  if (!observed.kafka.is_certain()) observed.kept = kept_facts(clients, cluster, observed);
  look_further(clients, cluster, observed);
}

}  // namespace millrace::controller
