#include "broker/groups/streams/topology.h"

#include <algorithm>
#include <set>
#include <span>

#include "broker/base/strings.h"
#include "broker/groups/state/partition_lists.h"
#include "broker/groups/state/topics_hash.h"

namespace millrace::coordinator::streams {
namespace {

using Counts = std::map<std::string, int32_t>;  // of partitions, by topic

std::vector<std::string> inputs_of(const Topology::Subtopology& subtopology) {
  std::vector<std::string> inputs = subtopology.source_topics;
  for (const auto& topic : subtopology.repartition_source_topics) inputs.push_back(topic.name);
  return inputs;
}

// Returns the index of the subtopology that reads each source topic and each repartition topic.
std::map<std::string, size_t> readers_of(const Topology& topology) {
  std::map<std::string, size_t> readers;
  for (size_t i = 0; i < topology.subtopologies.size(); ++i) {
    for (std::string& input : inputs_of(topology.subtopologies[i])) readers.emplace(std::move(input), i);
  }
  return readers;
}

// Returns 0 if the count of no input is known.
int32_t largest_input(const Topology::Subtopology& subtopology, const Counts& counts) {
  int32_t largest = 0;
  for (const std::string& input : inputs_of(subtopology)) {
    if (const auto found = counts.find(input); found != counts.end()) largest = std::max(largest, found->second);
  }
  return largest;
}

// Adds the repartition topics to the counts of the source topics. A writer does not wait for the counts of all its
// inputs, because a foreign-key join reads a topic that depends on its own output. The result therefore depends on the
// order of the subtopologies, which are visited round-robin until all counts are known.
void count_repartition_topics(const Topology& topology, Counts& counts) {
  const auto readers = readers_of(topology);
  std::set<size_t> due;
  for (const auto& subtopology : topology.subtopologies) {
    for (const auto& topic : subtopology.repartition_source_topics) {
      if (topic.partitions > 0) counts[topic.name] = topic.partitions;
    }
    due.insert(due.size());
  }
  std::vector<bool> is_done(due.size());
  for (size_t at = 0; !due.empty(); ++at) {
    const auto next = due.lower_bound(at);
    at = next != due.end() ? *next : *due.begin();
    due.erase(at);
    const int32_t count = is_done[at] ? 0 : largest_input(topology.subtopologies[at], counts);
    if (count == 0) continue;
    is_done[at] = true;
    for (const std::string& sink : topology.subtopologies[at].repartition_sink_topics) {
      const auto reader = readers.find(sink);
      if (reader != readers.end() && counts.emplace(sink, count).second) due.insert(reader->second);
    }
  }
}

Notice wrong_partitions(std::string detail) {
  return {Notice::Code::incorrectly_partitioned_topics, std::move(detail)};
}

std::optional<Notice> copartition(const Topology::Subtopology& subtopology, const Topology::CopartitionGroup& group,
                                  Counts& counts) {
  std::vector<std::string> fixed;
  std::vector<std::string> flexible;
  for (const int16_t index : group.source_topics)
    fixed.push_back(subtopology.source_topics[static_cast<size_t>(index)]);
  for (const int16_t index : group.repartition_source_topics) {
    const auto& topic = subtopology.repartition_source_topics[static_cast<size_t>(index)];
    (topic.partitions > 0 ? fixed : flexible).push_back(topic.name);
  }
  int32_t count = 0;
  for (const std::string& topic : fixed.empty() ? flexible : fixed) count = std::max(count, counts[topic]);
  if (std::any_of(fixed.begin(), fixed.end(), [&](const std::string& topic) { return counts[topic] != count; })) {
    return wrong_partitions("These topics must have the same number of partitions: " + name_some(fixed) + ".");
  }
  for (const std::string& topic : flexible) counts[topic] = count;
  return std::nullopt;
}

std::optional<Notice> count_inputs(const Topology& topology, const ClusterView& cluster, Counts& counts) {
  std::vector<std::string> missing;
  for (const auto& subtopology : topology.subtopologies) {
    for (const std::string& topic : subtopology.source_topics) {
      if (const auto shape = cluster.find_topic(topic)) {
        counts[topic] = shape->partitions;
      } else {
        missing.push_back(topic);
      }
    }
  }
  if (!missing.empty()) {
    return Notice{Notice::Code::missing_source_topics, "Source topics are missing: " + name_some(missing) + "."};
  }
  count_repartition_topics(topology, counts);
  for (const auto& subtopology : topology.subtopologies) {
    for (const auto& group : subtopology.copartition_groups) {
      if (auto fault = copartition(subtopology, group, counts)) return fault;
    }
  }
  return std::nullopt;
}

std::optional<Notice> count_tasks(const Topology& topology, Layout& layout) {
  size_t total = 0;
  Counts changelogs;
  for (const auto& subtopology : topology.subtopologies) {
    const int32_t tasks = largest_input(subtopology, layout.partitions);
    layout.subtopologies[subtopology.subtopology_id] = {tasks, !subtopology.state_changelog_topics.empty(),
                                                        sorted_set(inputs_of(subtopology))};
    total += static_cast<size_t>(tasks);
    for (const auto& topic : subtopology.state_changelog_topics) {
      changelogs[topic.name] = std::max(changelogs[topic.name], tasks);
    }
  }
  layout.partitions.merge(changelogs);  // an input that is its own changelog keeps its count
  if (total <= kTasksMax) return std::nullopt;
  return wrong_partitions("The topology has " + std::to_string(total) + " tasks, but a group can have at most " +
                          std::to_string(kTasksMax) + ".");
}

std::optional<Notice> check_internal_topics(const Topology& topology, const ClusterView& cluster, Layout& layout) {
  std::map<std::string, const Topology::TopicInfo*> missing;
  for (const auto& subtopology : topology.subtopologies) {
    for (const auto* topics : {&subtopology.repartition_source_topics, &subtopology.state_changelog_topics}) {
      for (const auto& topic : *topics) {
        const int32_t count = layout.partitions[topic.name];
        const auto shape = cluster.find_topic(topic.name);
        if (!shape) missing.emplace(topic.name, &topic);
        if (!shape || shape->partitions == count) continue;
        return wrong_partitions("The internal topic " + topic.name + " has " + std::to_string(shape->partitions) +
                                " partitions, but needs " + std::to_string(count) + ".");
      }
    }
  }
  if (missing.empty()) return std::nullopt;
  std::vector<std::string> names;
  for (const auto& [name, topic] : missing) {
    names.push_back(name);
    layout.missing.emplace_back(*topic).partitions = layout.partitions[name];
  }
  return Notice{Notice::Code::missing_internal_topics, "Internal topics are missing: " + name_some(names) + "."};
}

const char* find_subtopology_fault(const Topology::Subtopology& subtopology) {
  if (subtopology.source_topics.empty() && subtopology.repartition_source_topics.empty()) return "reads no topic.";
  for (const auto& topic : subtopology.state_changelog_topics) {
    if (topic.partitions != 0) return "sets the number of partitions of a changelog topic.";
  }
  for (const auto& topic : subtopology.repartition_source_topics) {
    if (topic.partitions < 0) return "has a repartition topic with a negative number of partitions.";
  }
  const auto are_within = [](const std::vector<int16_t>& indexes, const auto& list) {
    return indexes.size() <= list.size() && std::all_of(indexes.begin(), indexes.end(), [&](int16_t index) {
             return index >= 0 && index < std::ssize(list);
           });
  };
  for (const auto& group : subtopology.copartition_groups) {
    if (!are_within(group.source_topics, subtopology.source_topics) ||
        !are_within(group.repartition_source_topics, subtopology.repartition_source_topics)) {
      return "has a copartition group with an invalid index.";
    }
  }
  return nullptr;
}

}  // namespace

std::string name_some(const std::vector<std::string>& names) {
  constexpr size_t kNamedMax = 5;
  if (names.size() <= kNamedMax) return join(names, ", ");
  return join(std::span(names).first(kNamedMax), ", ") + " and " + std::to_string(names.size() - kNamedMax) + " more";
}

bool Layout::has(const Task& task) const {
  const auto found = subtopologies.find(task.subtopology);
  return found != subtopologies.end() && task.partition >= 0 && task.partition < found->second.tasks;
}

std::optional<std::string> find_topology_fault(const Topology& topology) {
  if (topology.epoch < 0) return "The topology's epoch is negative.";
  if (topology.subtopologies.size() > kSubtopologiesMax) {
    return "A topology can have at most " + std::to_string(kSubtopologiesMax) + " subtopologies.";
  }
  std::set<std::string> ids;
  std::set<std::string> inputs;
  Counts counts;
  for (const auto& subtopology : topology.subtopologies) {
    const std::string& id = subtopology.subtopology_id;
    if (id.size() > kSubtopologyIdBytesMax) {
      return "The id of a subtopology can have at most " + std::to_string(kSubtopologyIdBytesMax) + " bytes.";
    }
    if (!ids.insert(id).second) return "Two subtopologies have the id " + id + ".";
    if (const char* fault = find_subtopology_fault(subtopology)) return "Subtopology " + id + " " + fault;
    for (const std::string& input : inputs_of(subtopology)) {
      if (!inputs.insert(input).second) return "The topology reads the topic " + input + " twice.";
    }
    for (const std::string& topic : subtopology.source_topics) counts[topic] = 1;
  }
  count_repartition_topics(topology, counts);
  for (const std::string& input : inputs) {
    if (!counts.contains(input)) return "No source topic leads to the repartition topic " + input + ".";
  }
  return std::nullopt;
}

Layout lay_out(const Topology& topology, const ClusterView& cluster) {
  Layout layout{.topics_hash = hash_of(all_topics(topology), cluster)};
  layout.fault = count_inputs(topology, cluster, layout.partitions);
  if (!layout.fault) layout.fault = count_tasks(topology, layout);
  if (!layout.fault) layout.fault = check_internal_topics(topology, cluster, layout);
  if (layout.fault) layout.subtopologies.clear();
  return layout;
}

TopicNames all_topics(const Topology& topology) {
  TopicNames topics;
  for (const auto& subtopology : topology.subtopologies) {
    for (std::string& input : inputs_of(subtopology)) topics.push_back(std::move(input));
    for (const std::string& sink : subtopology.repartition_sink_topics) topics.push_back(sink);
    for (const auto& changelog : subtopology.state_changelog_topics) topics.push_back(changelog.name);
  }
  return sorted_set(std::move(topics));
}

}  // namespace millrace::coordinator::streams
