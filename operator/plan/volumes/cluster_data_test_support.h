#pragma once

#include "operator/desired/metadata.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {

class ClusterData : public ClusterPlanTest {
 protected:
  // The cluster was ready once. Then the brokers in `lost` lost their volumes. The others have 90 or more entries of
  // the metadata log.
  void lose(int32_t brokers, const std::set<int32_t>& lost, const std::vector<int32_t>& voters) {
    have_brokers(brokers);
    seen_.kafka.voters = voters;
    settle();
    lose_volumes(lost, voters);
  }
  void lose_volumes(const std::set<int32_t>& lost, const std::vector<int32_t>& voters) {
    seen_.kafka = {.error = "connection refused"};
    seen_.kept = {.brokers = static_cast<int32_t>(seen_.pods.size()), .voters = voters};
    for (PodFacts& pod : seen_.pods) {
      pod.is_ready = false;
      const bool is_lost = lost.contains(pod.ordinal);
      seen_.kept.logs.push_back({pod.ordinal, is_lost ? 0 : 90 + pod.ordinal, is_lost ? 0 : 7});
    }
  }
  std::string file(std::string_view name = desired::kConfigFile) {
    for (const kube::Object& one : seen_.owned) {
      if (one.kind() == "ConfigMap") return one.text_at({"data", name});
    }
    return "";
  }
  bool has_file(const std::string& name) {
    return std::any_of(seen_.owned.begin(), seen_.owned.end(), [&](const kube::Object& one) {
      return one.kind() == "ConfigMap" && one.json()["data"].contains(name);
    });
  }
  // Only pods that were made for a recovery read it.
  std::string recovery() { return recovery_told_to(seen_.owned) + file(); }
  // The file of the latest recovery, which the StatefulSet's pods read.
  std::string recovery_told_to(const std::vector<kube::Object>& objects) {
    const std::string arguments = objects.back().json().dump();
    const size_t at = arguments.find("/etc/millrace/recovery-");
    if (at == std::string::npos) return "";
    const size_t begin = at + std::string_view("/etc/millrace/").size();
    return file(arguments.substr(begin, arguments.find('"', begin) - begin) + ".optional");
  }
  static std::string name_in(const std::string& file) { return file.substr(file.find("recovery: 1@") + 12, 22); }
  // The name of the loss, which the condition Ready asks the user to set.
  std::string name_of_loss() {
    const std::string words = ready().message;
    const size_t at = words.rfind(" to ");
    return at == std::string::npos ? "" : words.substr(at + 4, 22);
  }
  void accept_loss() { object_["metadata"]["annotations"][std::string(desired::kAcceptLoss)] = name_of_loss(); }
  // The pod after its restart, which told the broker whose log to take over.
  void made_anew(int32_t ordinal, const std::string& log_from) {
    PodFacts& pod = seen_.pods.at(static_cast<size_t>(ordinal));
    pod.template_hash = desired::template_hash_of(seen_.owned.back());
    pod.log_from = log_from;
  }
  std::string blocked_by() {
    std::string words;
    for (const Block& one : plan().blocked_by) words += one.message + "\n";
    return words;
  }
  static constexpr const char* kNoNewLog = "millrace.metadata.log.create: \"false\"";
};

}  // namespace millrace::plan
