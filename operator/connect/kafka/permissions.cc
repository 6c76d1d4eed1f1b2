#include "operator/connect/kafka/permissions.h"

#include <algorithm>

#include "broker/base/strings.h"
#include "broker/kafka_client/admin/access_check.h"
#include "operator/connect/kafka/connector_names.h"

namespace millrace::kafka_connect {
namespace {

using acl::Operation;
using acl::ResourceType;

constexpr size_t kMissingAclsMax = 100;
constexpr std::string_view kDeniedTopicsStart = "Not authorized to access topics: [";

// Collects the permissions that the workers' user certainly lacks. It skips names that only the workers know.
class AclAudit {
 public:
  static bool is_possible(const Group& group, const KafkaFacts& facts) {
    return facts.acls && group.cluster && !group.principal.empty() && !group.names.id.empty();
  }

  AclAudit(const Group& group, const KafkaFacts& facts) : principal_(group.principal), facts_(facts) {
    const api::Authorization& spec = group.cluster->authorization;
    settings_ = {"User:" + join(spec.super_users, ";User:"), spec.allow_if_no_acl};
  }

  void need(const std::vector<Operation>& operations, ResourceType type, const std::string& name,
            const std::string& words) {
    if (is_resolved_by_workers(name)) return;
    for (const Operation operation : operations) {
      if (lacks(operation, type, name)) note(operation, words, !decide(operation, type, name).acls.empty());
    }
  }

  void need_topic(const std::vector<Operation>& operations, const std::string& name, bool creates = false) {
    if (!is_valid_topic(name)) return;
    need(operations, ResourceType::topic, name, "topic " + name);
    if (creates && facts_.absent_topics.contains(name)) need_topic({Operation::create}, name);
  }

  // Which topics a source will write is unknown, so access to any one with the prefix is enough.
  void need_output_prefix(const std::string& prefix, bool creates) {
    if (!is_valid_topic(prefix)) return;
    for (const acl::Acl& one : *facts_.acls) {
      if (one.type != ResourceType::topic || !one.name.starts_with(prefix)) continue;
      if (!lacks(Operation::write, ResourceType::topic, one.name)) return;
    }
    const std::string example = prefix + '?';  // which no literal ACL names
    if (!lacks(Operation::write, ResourceType::topic, example)) return;
    const std::string words = "topics with the prefix " + prefix;
    need({Operation::write}, ResourceType::topic, example, words);
    if (creates) need({Operation::create}, ResourceType::topic, example, words);
  }

  std::vector<std::string> missing() const {
    std::vector<std::string> lines;
    for (const Gap& gap : gaps_) {
      lines.push_back(join(gap.operations, ", ") + " on " + gap.resource +
                      (gap.is_denied ? " (denied by an ACL)" : ""));
    }
    return lines;
  }

 private:
  struct Gap {
    std::string resource;
    bool is_denied = false;
    std::vector<std::string> operations{};
  };

  kafka_client::AccessVerdict decide(Operation operation, ResourceType type, const std::string& name) const {
    // decide_access() copies the ACLs that it gets, and a cluster can have many.
    std::vector<acl::Acl> near;
    for (const acl::Acl& one : *facts_.acls) {
      if (one.type == type && (name.starts_with(one.name) || one.name == "*")) near.push_back(one);
    }
    return kafka_client::decide_access({principal_, "", operation, type, name}, near, settings_);
  }

  bool lacks(Operation operation, ResourceType type, const std::string& name) const {
    const kafka_client::AccessVerdict verdict = decide(operation, type, name);
    if (verdict.is_allowed || !verdict.unknown.empty()) return false;
    const bool creates_topic = operation == Operation::create && type == ResourceType::topic;
    return !creates_topic || lacks(operation, ResourceType::cluster, std::string(acl::kClusterResource));
  }

  void note(Operation operation, const std::string& resource, bool is_denied) {
    auto gap = std::find_if(gaps_.begin(), gaps_.end(),
                            [&](const Gap& one) { return one.resource == resource && one.is_denied == is_denied; });
    if (gap == gaps_.end()) {
      if (gaps_.size() == kMissingAclsMax) return;
      gap = gaps_.insert(gap, {resource, is_denied});
    }
    const std::string word = kafka_client::acl_word(operation);
    if (std::count(gap->operations.begin(), gap->operations.end(), word) == 0) gap->operations.push_back(word);
  }

  const std::string& principal_;
  const KafkaFacts& facts_;
  kafka_client::AuthorizerSettings settings_;
  std::vector<Gap> gaps_;
};

// The comma-separated items between the first `before` and the next `after`.
std::vector<std::string> listed_in_trace(std::string_view trace, std::string_view before, char after) {
  constexpr size_t kListBytesMax = 32'768;
  const size_t begin = trace.find(before);
  if (begin == std::string_view::npos) return {};
  const std::string_view rest = trace.substr(begin + before.size(), kListBytesMax);
  const size_t end = rest.find(after);
  if (end == std::string_view::npos) return {};
  std::vector<std::string> items;
  for (const std::string_view item : split(rest.substr(0, end), ',')) {
    if (items.size() < kMissingAclsMax) items.emplace_back(trim(item));
  }
  return items;
}

void audit_trace(const ConnectorUse& connector, const ConnectorNames& names, const std::string& trace,
                 AclAudit& audit) {
  for (const std::string& topic : listed_in_trace(trace, "Not authorized to describe topic(s) '", '\'')) {
    audit.need_topic({Operation::write}, topic);
  }
  for (const std::string& topic : listed_in_trace(trace, "Task failed to create new topic (name=", ',')) {
    audit.need_topic({Operation::write, Operation::create}, topic);
  }
  // The plugin's own clients may use another cluster or user, so only an error of the worker's producer counts then.
  const bool has_own_clients = std::any_of(connector.config.begin(), connector.config.end(),
                                           [](const auto& one) { return one.first.ends_with("bootstrap.servers"); });
  const bool is_of_worker = trace.find("ConnectException: Unrecoverable exception") != std::string::npos ||
                            trace.find("Cannot execute transactional method") != std::string::npos;
  if (has_own_clients && !is_of_worker) return;
  for (const std::string& topic : listed_in_trace(trace, kDeniedTopicsStart, ']')) {
    const bool reads = connector.is_sink && topic != names.dead_letter_topic;
    if (reads && names.input_pattern.empty()) continue;  // The configuration lists all that it reads.
    // Brokers also deny access if the producer may write to a missing topic, but not create it.
    audit.need_topic({reads ? Operation::read : Operation::write}, topic, !reads);
  }
}

}  // namespace

std::vector<std::string> topics_denied_to(const Connector& connector) {
  for (const Instance& task : connector.tasks) {
    std::vector<std::string> topics = listed_in_trace(task.trace, kDeniedTopicsStart, ']');
    if (!topics.empty()) return topics;
  }
  return {};
}

std::vector<std::string> missing_acls_of_workers(const Group& group, const KafkaFacts& facts) {
  if (!AclAudit::is_possible(group, facts)) return {};
  AclAudit audit(group, facts);
  const GroupNames& names = group.names;
  audit.need({Operation::read}, ResourceType::group, names.id, "group " + names.id);
  for (const std::string& topic : {names.config_topic, names.offset_topic, names.status_topic}) {
    audit.need_topic({Operation::read, Operation::write}, topic, true);
  }
  const std::string support = to_lower(trimmed_property(group.connect.config, "exactly.once.source.support"));
  if (group.is_exactly_once || support == "preparing" || support == "enabled") {
    const std::string id = "connect-cluster-" + names.id;
    audit.need({Operation::write, Operation::describe}, ResourceType::transactional_id, id, "transactional ID " + id);
  }
  return audit.missing();
}

std::vector<std::string> missing_acls_of(const ConnectorUse& connector, const std::vector<std::string>& traces,
                                         const Group& group, const KafkaFacts& facts) {
  if (!AclAudit::is_possible(group, facts)) return {};
  for (const char* const of_other_login : {"bootstrap.servers", "sasl.", "ssl.keystore."}) {
    if (overrides_client(connector, of_other_login)) return {};
  }
  AclAudit audit(group, facts);
  const ConnectorNames names = names_used_by(connector);
  if (connector.is_sink) {
    const std::string id = consumer_group_of(connector);
    audit.need({Operation::read}, ResourceType::group, id, "group " + id);
    if (connector.deletes_offsets) audit.need({Operation::remove}, ResourceType::group, id, "group " + id);
  } else if (group.is_exactly_once) {
    // A source may have fewer tasks than tasks.max, so only the first one is certain.
    const std::string prefix = group.names.id + "-" + connector.name + "-";
    audit.need({Operation::write, Operation::describe}, ResourceType::transactional_id, prefix + "0",
               "transactional IDs with the prefix " + prefix);
  }
  for (const std::string& topic : names.inputs) audit.need_topic({Operation::read}, topic);
  audit.need_topic({Operation::write}, names.dead_letter_topic, true);
  const bool creates =
      names.creates_output && to_lower(trimmed_property(group.connect.config, "topic.creation.enable")) != "false";
  audit.need_topic({Operation::write}, names.output, creates);
  audit.need_output_prefix(names.output_prefix, creates);
  audit.need_topic({Operation::read, Operation::write}, names.offset_topic, true);
  for (const std::string& trace : traces) audit_trace(connector, names, trace, audit);
  return audit.missing();
}

}  // namespace millrace::kafka_connect
