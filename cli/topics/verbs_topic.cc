// The verbs `topic list`, `create`, `alter` and `delete`.

#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/kafka_client/admin/placement.h"
#include "cli/base/cli11.h"
#include "cli/output/outcomes.h"
#include "cli/output/table.h"
#include "cli/session/settings.h"
#include "cli/topics/help.h"
#include "cli/topics/topic_notes.h"
#include "cli/topics/topic_view.h"
#include "cli/topics/verbs.h"
#include "cli/topics/verbs_trash.h"
#include "cli/topics/verbs_trim.h"

namespace millrace::cli {

namespace {

using nlohmann::json;

struct TopicOptions {
  std::vector<std::string> names;
  int32_t partitions = -1;  // -1: not given
  int32_t replicas = -1;
  std::vector<std::string> settings;  // "key=value"
  std::vector<std::string> unset;
  std::string id;
  bool if_not_exists = false;
  bool if_exists = false;
  bool with_internal = false;
  bool names_only = false;
  bool deleted = false;
};

int list(Session& session, const TopicOptions& options) {
  if (options.deleted) return list_deleted_topics(session, options.names_only);
  const Result<kafka_client::ClusterView> seen = session.cluster().view(std::nullopt);
  if (!seen) return fail(session, seen.error());
  std::ostream& out = session.world().out;
  json all = json::array();
  Table table({"TOPIC", "PARTITIONS", "REPLICAS", "HEALTH"});
  for (const admin::TopicDescription& topic : seen->topics) {
    if (topic.is_internal && !options.with_internal) continue;
    if (options.names_only) out << topic.name << "\n";
    all.push_back(summary_json(topic));
    table.add({topic.name, std::to_string(topic.partition_count()), replica_words(topic), health_of(topic)});
  }
  if (options.names_only) return kDone;
  if (session.is_json()) {
    print_json(out, all);
  } else if (table.empty()) {
    out << "There are no topics.\n";
  } else {
    table.print(out);
  }
  return kDone;
}

int create(Session& session, const TopicOptions& options) {
  const Result<std::map<std::string, std::string>> settings = settings_of(options.settings);
  if (!settings) return usage_error(session, settings.error());
  int code = kDone;
  Outcomes outcomes(session.world().out, session.is_json());
  for (const std::string& name : options.names) {
    const Status made = session.admin().create_topic(
        {.name = name, .partitions = options.partitions, .replicas = options.replicas, .config = *settings});
    if (made) {
      outcomes.add("topic " + name + " created", {{"name", name}, {"result", "created"}});
    } else if (made.error().code == Errc::topic_already_exists && options.if_not_exists) {
      outcomes.add("topic " + name + " exists", {{"name", name}, {"result", "exists"}});
    } else {
      code = fail(session, made.error());
      if (admin::is_unreachable(made.error().code)) break;
    }
  }
  return code;
}

Status alter_replicas(Session& session, const admin::TopicDescription& topic, int32_t replicas) {
  const auto& brokers = session.cluster().brokers();
  if (static_cast<size_t>(replicas) > brokers.size()) {
    return Error{Errc::invalid_replication_factor, "topic " + topic.name + " cannot have " + std::to_string(replicas) +
                                                       " replicas, because " + std::to_string(brokers.size()) +
                                                       " brokers are up"};
  }
  const admin::Placement placement = kafka_client::with_replicas(topic, brokers, static_cast<size_t>(replicas));
  return placement.empty() ? ok() : session.admin().reassign(topic.name, placement);
}

// Checks everything that it can before the first change.
int alter(Session& session, const TopicOptions& options) {
  const Result<std::vector<admin::ConfigChange>> changes = changes_of(options.settings, options.unset);
  if (!changes) return usage_error(session, changes.error());
  if (changes->empty() && options.partitions < 0 && options.replicas < 0) {
    return usage_error(session, {Errc::invalid_argument,
                                 "nothing to change; use --partitions, --replicas, --set or "
                                 "--unset"});
  }
  const Result<kafka_client::ClusterView> seen = session.cluster().view_existing(options.names);
  if (!seen) return fail(session, seen.error());
  Outcomes outcomes(session.world().out, session.is_json());
  for (const admin::TopicDescription& topic : seen->topics) {
    if (!changes->empty()) {
      const Status done = session.admin().alter_config(admin::topic_resource(topic.name), *changes);
      if (!done) return fail(session, done.error());
    }
    if (options.partitions >= 0 && options.partitions != topic.partition_count()) {
      const Status done = session.admin().grow_topic(topic.name, options.partitions);
      if (!done) return fail(session, done.error());
    }
    if (options.replicas >= 0) {
      const Status done = alter_replicas(session, topic, options.replicas);
      if (!done) return fail(session, done.error());
    }
    outcomes.add("topic " + topic.name + " changed", {{"name", topic.name}, {"result", "changed"}});
  }
  std::vector<std::string> fields;
  if (options.partitions >= 0) fields.emplace_back("partitions");
  if (options.replicas >= 0) fields.emplace_back("replicas");
  warn_of_reverted_change(session, options.names, fields, *changes);
  return kDone;
}

int remove(Session& session, const TopicOptions& options) {
  const Result<kafka_client::ClusterView> seen = session.cluster().view(options.names);
  if (!seen) return fail(session, seen.error());
  int code = kDone;
  for (const auto& [name, error] : seen->errors) {
    if (!options.if_exists) code = fail(session, kafka_client::topic_error(name, error));
  }
  for (const admin::TopicDescription& topic : seen->topics) {
    if (options.id.empty() || options.id == topic.id.to_string()) continue;
    code = fail(session, {Errc::conflict, "topic " + topic.name + " has another ID; it may have been created again"});
  }
  if (code != kDone) return code;  // a mistake in one name deletes nothing
  Outcomes outcomes(session.world().out, session.is_json());
  std::vector<admin::TopicDescription> deleted;
  for (const admin::TopicDescription& topic : seen->topics) {
    const Status done = session.admin().delete_topic(topic.name, topic.id);
    if (done) {
      deleted.push_back(topic);
      outcomes.add("topic " + topic.name + " deleted", {{"name", topic.name}, {"result", "deleted"}});
    } else {
      code = fail(session, done.error());
    }
  }
  explain_deletion(session, deleted);
  return code;
}

}  // namespace

void add_topic_verbs(CLI::App& app, ClusterCommand& command) {
  CLI::App* topic =
      add_parent_verb(app, "topic", "List, create, describe, alter and delete topics of any Kafka cluster");
  const auto options = std::make_shared<TopicOptions>();
  const auto add = [&](const std::string& name, const std::string& help, int (*run)(Session&, const TopicOptions&)) {
    CLI::App* const verb =
        add_verb(*topic, command, name, help, [options, run](Session& session) { return run(session, *options); });
    add_json_option(verb, command);
    return verb;
  };
  const auto names = [&](CLI::App* verb) {
    verb->add_option("names", options->names, "Names of topics")->required()->type_name("TOPIC");
  };
  const auto sizes = [&](CLI::App* verb, const std::string& by_default) {
    verb->add_option("-p,--partitions", options->partitions, "Number of partitions" + by_default)
        ->check(CLI::Range(1, 1'000'000).description(""));
    verb->add_option("-r,--replicas", options->replicas, "Replicas of each partition" + by_default)
        ->check(CLI::Range(1, 1'000).description(""));
    verb->add_option("-s,--set", options->settings, "Configuration of the topic. Repeat it for several keys")
        ->type_name("KEY=VALUE")
        ->allow_extra_args(false);
  };

  CLI::App* const lists = add("list", "List topics and their health", &list);
  lists->add_flag("--internal", options->with_internal, "Also list internal topics");
  lists->add_flag("--deleted", options->deleted, "List the topics in the trash instead");
  lists->add_flag("-q,--quiet", options->names_only, "Print names only");
  CLI::App* const creates = add("create", "Create topics", &create);
  names(creates);
  sizes(creates, ". Default: that of the brokers");
  creates->add_flag("--if-not-exists", options->if_not_exists, "Succeed if a topic exists, and leave it as it is");
  add_describe_topic(*topic, command);
  CLI::App* const alters = add("alter", "Change partitions, replicas or configuration of topics", &alter);
  names(alters);
  sizes(alters, "");
  alters->add_option("--unset", options->unset, "Remove a key of the configuration, so that its default applies")
      ->type_name("KEY")
      ->allow_extra_args(false);
  add_trim_verb(*topic, command);
  CLI::App* const deletes = add("delete", "Delete topics and their records", &remove);
  names(deletes);
  deletes->add_flag("--if-exists", options->if_exists, "Succeed if a topic does not exist");
  deletes->add_option("--id", options->id, "Delete the topic only if it has this ID")->type_name("ID");
  add_trash_verbs(*topic, command);
  add_help(app, kTopicHelp);
}

}  // namespace millrace::cli
