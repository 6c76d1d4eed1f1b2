// The verbs `cluster features`, `set-feature`, `quorum`, `add-voter`, `remove-voter` and `unregister`.

#include "broker/base/host_port.h"
#include "broker/kafka_client/admin/cluster_control.h"
#include "broker/kafka_client/requests.h"
#include "broker/protocol/messages/describe_quorum.h"
#include "cli/base/cli11.h"
#include "cli/cluster/help.h"
#include "cli/cluster/verbs.h"
#include "cli/output/outcomes.h"
#include "cli/output/text.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {

namespace {

using nlohmann::json;

struct ClusterVerbOptions {
  std::string feature;
  int32_t level = 0;
  bool downgrades = false;
  bool is_unsafe = false;
  int32_t broker = -1;
  std::string address;
  std::string directory;  // "": not given
};

Status run_cluster_features(Session& session, const ClusterVerbOptions&) {
  TRY(session.cluster().any());
  const auto features = kafka_client::list_features(session.cluster());
  if (!features)
    return Error{features.error().code,
                 "every broker must answer, but one may hang or have just stopped: " + features.error().context};
  json rows = json::array();
  Table table({"FEATURE", "LEVEL", "MIN", "MAX"});
  for (const auto& [name, one] : *features) {
    rows.push_back({{"name", name}, {"level", one.level}, {"min", one.supported.min}, {"max", one.supported.max}});
    table.add({name, std::to_string(one.level), std::to_string(one.supported.min), std::to_string(one.supported.max)});
  }
  print_listing(session, rows, table, "The cluster has no feature levels.");
  return ok();
}

Status run_cluster_set_feature(Session& session, const ClusterVerbOptions& options) {
  using kafka_client::FeatureChange;
  if (options.level > INT16_MAX) return misuse("there is no level " + std::to_string(options.level));
  FeatureChange kind = FeatureChange::upgrade;
  if (options.downgrades) kind = options.is_unsafe ? FeatureChange::unsafe_downgrade : FeatureChange::downgrade;
  TRY(kafka_client::set_feature_level(session.cluster(), options.feature, static_cast<int16_t>(options.level), kind));
  Outcomes(session.world().out, session.is_json())
      .add("feature " + printable(options.feature) + " set to " + std::to_string(options.level),
           {{"name", options.feature}, {"level", options.level}, {"result", "changed"}});
  return ok();
}

Status run_cluster_quorum(Session& session, const ClusterVerbOptions&) {
  TRY_ASSIGN(const admin::QuorumDescription quorum, session.admin().describe_quorum());
  json rows = json::array();
  Table table({"BROKER", "ROLE", "DIRECTORY", "LAG"});
  const auto add = [&](const admin::QuorumMember& one, const std::string& role) {
    const json lag = one.log_end < 0 ? json(nullptr) : json(std::max<int64_t>(quorum.high_watermark - one.log_end, 0));
    rows.push_back(
        {{"broker", one.id.value()}, {"role", role}, {"directory", one.directory.to_string()}, {"lag", lag}});
    table.add({std::to_string(one.id.value()), role, one.directory.to_string(), lag.is_null() ? "" : lag.dump()});
  };
  for (const auto& one : quorum.voters) add(one, "voter");
  for (const auto& one : quorum.observers) add(one, "observer");
  print_listing(session, rows, table, "The quorum has no members.");
  return ok();
}

// A broker whose disk was replaced may be listed with both directories.
Result<admin::QuorumMember> chosen_quorum_member(std::vector<admin::QuorumMember> members, const std::string& role,
                                                 const ClusterVerbOptions& options) {
  std::erase_if(members, [&](const admin::QuorumMember& one) {
    return one.id.value() != options.broker ||
           (!options.directory.empty() && one.directory.to_string() != options.directory);
  });
  if (members.size() == 1) return members.front();
  return Error{Errc::not_found,
               "broker " + std::to_string(options.broker) +
                   (members.empty() ? " is not " + role : " needs --directory, because it has several") +
                   "; `millrace cluster quorum` lists the members"};
}

Status report_membership(Session& session, int32_t broker, const std::string& result, const std::string& words) {
  Outcomes(session.world().out, session.is_json())
      .add("broker " + std::to_string(broker) + " " + words, {{"broker", broker}, {"result", result}});
  return ok();
}

Status run_cluster_add_voter(Session& session, const ClusterVerbOptions& options) {
  const std::optional<HostPort> address = parse_host_port(options.address);
  if (!address) return misuse(options.address + " is not HOST:PORT");
  TRY_ASSIGN(const auto quorum, session.admin().describe_quorum());
  TRY_ASSIGN(const auto member, chosen_quorum_member(quorum.observers, "an observer", options));
  TRY(session.admin().add_voter({member.id, member.directory, address->host, address->port}));
  return report_membership(session, options.broker, "added", "is now a voter");
}

// The remaining voters have to commit the removal, and a controller takes one that has just died for alive. This waits
// until it hears from them again. Clients cannot ask them directly, because Apache Kafka's voters need not be brokers.
Status await_majority_without(kafka_client::Cluster& cluster, const admin::QuorumMember& leaving) {
  constexpr int kLooksMax = 50;           // 5 s
  constexpr Timestamp kInFlightMs = 100;  // for the last messages of a dead voter
  protocol::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = "__cluster_metadata";
  request.topics.back().partitions.emplace_back().partition_index = 0;
  Timestamp start = 0;  // by the controller's clock
  int32_t epoch = -1;
  size_t left = 0, live = 0;
  for (int look = 0; look < kLooksMax; ++look) {
    TRY_ASSIGN(kafka_client::Connection* const connection, cluster.any());
    TRY_ASSIGN(const auto response, connection->call(request));
    TRY(kafka_client::accepted(response, "the metadata quorum"));
    if (response.topics.empty() || response.topics.front().partitions.empty())
      return kafka_client::unanswered("the metadata quorum");
    const auto& quorum = response.topics.front().partitions.front();
    TRY(kafka_client::accepted(quorum, "the metadata quorum"));
    if (std::exchange(epoch, quorum.leader_epoch) != quorum.leader_epoch) {
      start = 0;
      for (const auto& voter : quorum.current_voters) start = std::max(start, voter.last_fetch_timestamp);
    }
    left = live = 0;
    for (const auto& voter : quorum.current_voters) {
      if (voter.replica_id == leaving.id.value() && voter.replica_directory_id == leaving.directory) continue;
      ++left;
      if (voter.replica_id == quorum.leader_id || voter.last_fetch_timestamp > start + kInFlightMs) ++live;
    }
    if (left == 0 || live > left / 2) return ok();  // The controller refuses to remove the last voter.
    TRY(cluster.transport().waiter->pause());
  }
  return Error{Errc::policy_violation,
               "only " + std::to_string(live) + " of the " + std::to_string(left) +
                   " remaining voters answer, so the quorum would lose its majority; start or remove the others first"};
}

Status run_cluster_remove_voter(Session& session, const ClusterVerbOptions& options) {
  TRY_ASSIGN(const auto quorum, session.admin().describe_quorum());
  TRY_ASSIGN(const auto member, chosen_quorum_member(quorum.voters, "a voter", options));
  TRY(await_majority_without(session.cluster(), member));
  TRY(session.admin().remove_voter(member.id, member.directory));
  return report_membership(session, options.broker, "removed", "is no longer a voter");
}

Status run_cluster_unregister(Session& session, const ClusterVerbOptions& options) {
  TRY(kafka_client::unregister_broker(session.cluster(), BrokerId(options.broker)));
  return report_membership(session, options.broker, "unregistered", "unregistered");
}

}  // namespace

void add_cluster_verbs(CLI::App& app, ClusterCommand& command) {
  CLI::App* const family =
      add_parent_verb(app, "cluster", "Check a cluster's health, and manage its feature levels, voters and brokers");
  add_health_verb(*family, command);
  const auto options = std::make_shared<ClusterVerbOptions>();
  add_admin_verb(*family, command, options, "features", "Show feature levels, and those that the brokers support",
                 &run_cluster_features);
  CLI::App* const sets = add_admin_verb(*family, command, options, "set-feature", "Change the level of a feature",
                                        &run_cluster_set_feature);
  add_text_option(sets, "feature", options->feature, "NAME", "Such as millrace.version")->required();
  add_number_option(sets, "level", options->level, "The new level")->required();
  sets->add_flag("--downgrade", options->downgrades, "Lower the level");
  sets->add_flag("--unsafe", options->is_unsafe, "Lower it even if metadata can be lost")->needs("--downgrade");
  add_admin_verb(*family, command, options, "quorum", "List the voters and observers of the metadata quorum",
                 &run_cluster_quorum);
  CLI::App* const adds =
      add_admin_verb(*family, command, options, "add-voter", "Make an observer a voter", &run_cluster_add_voter);
  CLI::App* const removes =
      add_admin_verb(*family, command, options, "remove-voter", "Make a voter an observer", &run_cluster_remove_voter);
  CLI::App* const unregisters =
      add_admin_verb(*family, command, options, "unregister", "Remove a broker for good", &run_cluster_unregister);
  for (CLI::App* const verb : {adds, removes, unregisters}) {
    add_number_option(verb, "broker", options->broker, "Id of the broker")->required();
    if (verb != unregisters)
      add_text_option(verb, "--directory", options->directory, "ID", "Its directory, if the quorum lists several");
  }
  add_text_option(adds, "--address", options->address, "HOST:PORT", "Its address, as in controller.quorum.voters")
      ->required();
  add_help(app, kClusterHelp);
}

}  // namespace millrace::cli
