// The part of permissions.h about spec.namespacePrefixes.

#include <algorithm>
#include <cctype>

#include "operator/api/connect_prefixes.h"
#include "operator/connect/kafka/connector_names.h"
#include "operator/connect/kafka/permissions.h"

namespace millrace::kafka_connect {
namespace {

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
  if (!names.input_pattern.empty()) {
    const std::vector<std::string> starts = literal_starts_of(names.input_pattern);
    if (!std::all_of(starts.begin(), starts.end(), fits)) {
      return "topics.regex could match the topics of others: " + rule +
             ". Begin each alternative with such a prefix, write its dots as [.], and use no flags or placeholders";
    }
  }
  if (std::any_of(names.inputs.begin(), names.inputs.end(), is_resolved_by_workers)) {
    return "the property topics cannot have a placeholder, which could stand for any list of topics: " + rule;
  }
  std::vector<std::string> topics = names.inputs;
  topics.insert(topics.end(), {names.dead_letter_topic, names.offset_topic});
  if (is_valid_topic(names.output)) topics.push_back(names.output);
  const auto foreign =
      std::find_if(topics.begin(), topics.end(), [&](const std::string& one) { return !one.empty() && !fits(one); });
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

}  // namespace millrace::kafka_connect
