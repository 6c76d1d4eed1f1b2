#include "operator/connect/kafka/permissions.h"

#include <algorithm>
#include <cctype>

#include "broker/base/strings.h"
#include "broker/kafka_client/admin/access_check.h"
#include "operator/api/connect_prefixes.h"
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
    auto gap = std::ranges::find_if(
        gaps_, [&](const Gap& one) { return one.resource == resource && one.is_denied == is_denied; });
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
  const bool has_own_clients =
      std::ranges::any_of(connector.config, [](const auto& one) { return one.first.ends_with("bootstrap.servers"); });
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

// The text with which every match of the first alternative of a Java regular expression begins.
std::string literal_start_of(std::string_view pattern) {
  if (pattern.starts_with('^')) pattern.remove_prefix(1);
  std::string start;
  while (!pattern.empty()) {
    const char next = pattern.front();
    if (pattern.starts_with("\\.") || pattern.starts_with("\\-") || pattern.starts_with("[.]")) {
      start += pattern[1];
      pattern.remove_prefix(next == '[' ? 3 : 2);
    } else if (std::isalnum(static_cast<unsigned char>(next)) != 0 || next == '_' || next == '-') {
      start += next;
      pattern.remove_prefix(1);
    } else {
      if (!start.empty() && (next == '?' || next == '*' || next == '{')) start.pop_back();
      break;
    }
  }
  return start;
}

// Every match begins with one of these texts. Syntax that could hide an alternative or change its meaning gives "".
std::vector<std::string> literal_starts_of(std::string_view pattern) {
  std::vector<std::string> starts{literal_start_of(pattern)};
  int depth = 0;
  bool is_in_class = false;
  for (size_t at = 0; at < pattern.size(); ++at) {
    const std::string_view rest = pattern.substr(at);
    const char next = rest.front();
    const bool sets_flags = rest.starts_with("(?") && rest.substr(2, 1).find_first_of(":!=<") != 0;
    if (sets_flags || rest.starts_with("\\Q") || rest.starts_with("\\c") || rest.starts_with("[]") ||
        rest.starts_with("[^]") || rest.starts_with("${") || (is_in_class && next == '[')) {
      return {""};
    }
    if (next == '\\') {
      ++at;
    } else if (is_in_class || next == '[') {
      is_in_class = next != ']';
    } else if (next == '(' || next == ')') {
      depth += next == '(' ? 1 : -1;
    } else if (next == '|' && depth <= 0) {
      starts.push_back(literal_start_of(rest.substr(1)));
    }
  }
  return starts;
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
  for (const std::string& topic : names.topics()) {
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

std::string why_connector_is_refused(const ConnectorUse& connector, const Group& group) {
  const std::string& name_space = group.connect.name_space;
  if (!group.cluster || group.cluster->name_space == name_space || group.cluster->namespace_prefixes.empty()) return {};
  const std::vector<api::NamespacePrefixes>& prefixes = group.cluster->namespace_prefixes;
  const std::string rule = api::why_name_is_refused(prefixes, name_space, "");
  const auto fits = [&](const std::string& name) {
    return api::why_name_is_refused(prefixes, name_space, name).empty();
  };
  if (!fits(connector.name)) {
    return "the connector cannot have the name " + connector.name + ": " + rule +
           ". Create the KafkaConnector again with another spec.name";
  }
  const ConnectorNames names = names_used_by(connector);
  if (!names.input_pattern.empty() && !std::ranges::all_of(literal_starts_of(names.input_pattern), fits)) {
    return "topics.regex could match the topics of others: " + rule +
           ". Begin each alternative with such a prefix, write its dots as [.], and use no flags or placeholders";
  }
  if (std::any_of(names.inputs.begin(), names.inputs.end(), is_resolved_by_workers)) {
    return "the property topics cannot have a placeholder, which could stand for any list of topics: " + rule;
  }
  std::vector<std::string> topics = names.inputs;
  topics.insert(topics.end(), {names.dead_letter_topic, names.offset_topic});
  if (is_valid_topic(names.output)) topics.push_back(names.output);
  const auto foreign = std::ranges::find_if(topics, [&](const std::string& one) { return !one.empty() && !fits(one); });
  constexpr size_t kShownBytesMax = 249;
  if (foreign != topics.end()) {
    return "the connector cannot use topic " + (foreign->size() <= kShownBytesMax ? *foreign : "names this long") +
           ": " + rule;
  }
  if (is_valid_topic(names.output_prefix) && !fits(names.output_prefix)) {
    const std::vector<std::string> own = api::prefixes_of(prefixes, name_space);
    if (std::none_of(own.begin(), own.end(), [&](const auto& one) { return one.starts_with(names.output_prefix); })) {
      return "topic.prefix gives topics that begin with '" + names.output_prefix + "', but " + rule;
    }
  }
  if (!connector.is_sink) return {};
  const std::string why =
      api::why_connect_name_is_refused(prefixes, name_space, api::kSinkGroupPrefix, consumer_group_of(connector), {});
  if (why.empty()) return {};
  return "the connector cannot use its consumer group: " + why + ". Name another one in " + kSinkGroupProperty;
}

bool holds_consumer_group(const api::KafkaCluster& cluster, const std::string& name_space,
                          const std::string& consumer_group, GroupClaim claim) {
  if (name_space == cluster.name_space) return true;
  const std::string why = api::why_connect_name_is_refused(cluster.namespace_prefixes, name_space,
                                                           api::kSinkGroupPrefix, consumer_group, {});
  // Without ACLs, a sink goes on consuming after its namespace has lost the prefix.
  if (claim == GroupClaim::recorded) return why.empty() || !cluster.authorization.enabled;
  return why.empty() && cluster.topic_namespaces && api::admits(*cluster.topic_namespaces, name_space);
}

}  // namespace millrace::kafka_connect
