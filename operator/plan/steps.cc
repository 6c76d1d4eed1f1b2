#include "operator/plan/steps.h"

#include "operator/desired/names.h"

namespace millrace::plan {

namespace {

struct Words {
  std::string operator()(const ApplyObject& step) const { return "apply " + step.object.key().to_string(); }
  std::string operator()(const DeleteObject& step) const { return "delete " + step.key.to_string(); }
  std::string operator()(const RestartPod& step) const { return "restart pod " + step.name; }
  std::string operator()(const ReleasePermit& step) const {
    return "release the permit to stop broker " + std::to_string(step.broker);
  }
  std::string operator()(const DecommissionBroker& step) const {
    return "decommission broker " + std::to_string(step.broker);
  }
  std::string operator()(const CancelDecommission& step) const {
    return "cancel the decommission of broker " + std::to_string(step.broker);
  }
  std::string operator()(const AlterBrokerConfig& step) const {
    std::string keys;
    for (const auto& [key, value] : step.changes) keys += (keys.empty() ? "" : ", ") + key;
    return "change " + keys + " of " + (step.broker ? "broker " + std::to_string(*step.broker) : "all brokers");
  }
  std::string operator()(const ReturnLeaderships& step) const {
    return "give broker " + std::to_string(step.broker) + " its leaderships back";
  }
  std::string operator()(const AddVoter& step) const {
    return "add broker " + std::to_string(step.broker) + " to the metadata quorum";
  }
  std::string operator()(const RemoveVoter& step) const {
    return "remove broker " + std::to_string(step.broker) + " from the metadata quorum";
  }
  std::string operator()(const RemoveBroker& step) const { return "remove broker " + std::to_string(step.broker); }
  std::string operator()(const UnregisterBroker& step) const {
    return "unregister broker " + std::to_string(step.broker);
  }
  std::string operator()(const GrowClaim& step) const { return "grow claim " + step.name + " to " + step.size; }
  std::string operator()(const NoteRestart& step) const { return "note the restart for claim " + step.claim; }
  std::string operator()(const HoldPod& step) const { return "hold pod " + step.name; }
  std::string operator()(const ReleasePod& step) const { return "release pod " + step.name; }
  std::string operator()(const ReplaceSet& step) const { return "recreate " + step.set.key().to_string(); }
  std::string operator()(const MarkClaim& step) const { return "mark claim " + step.claim.name(); }
  std::string operator()(const DeleteClaim& step) const { return "delete claim " + step.name; }
  std::string operator()(const ReplaceVolume& step) const { return "replace the volume of claim " + step.claim; }
  std::string operator()(const ScaleCluster& step) const { return "scale to " + std::to_string(step.replicas); }
  std::string operator()(const Call& step) const { return step.what; }
  std::string operator()(const CreateTopic& step) const { return "create topic " + step.name; }
  std::string operator()(const GrowTopic& step) const {
    return "grow topic " + step.name + " to " + std::to_string(step.partitions) + " partitions";
  }
  std::string operator()(const ChangeReplicas& step) const { return "change the replicas of topic " + step.name; }
  std::string operator()(const AlterTopicConfig& step) const {
    return "change the configuration of topic " + step.name;
  }
  std::string operator()(const SetTopicOwner& step) const {
    return "give topic " + step.name + " to namespace " + step.name_space;
  }
  std::string operator()(const DeleteTopic& step) const { return "delete topic " + step.name; }
};

}  // namespace

std::string to_string(const Step& step) { return std::visit(Words(), step); }

bool is_independent(const Step& step) {
  const auto* const applied = std::get_if<ApplyObject>(&step);
  if (const auto* const config = std::get_if<AlterBrokerConfig>(&step))
    return config->changes.contains(desired::kDemotedProperty);
  if (const auto* const mark = std::get_if<MarkClaim>(&step)) return !mark->changes_empty_handed;
  if (applied == nullptr)
    return std::holds_alternative<GrowClaim>(step) || std::holds_alternative<DeleteClaim>(step) ||
           std::holds_alternative<ReturnLeaderships>(step);
  const std::string kind = applied->object.kind();
  return kind == "Service" || kind == "Ingress" || kind == "TLSRoute" || kind == "PodMonitor" ||
         kind == "PodDisruptionBudget";
}

bool is_disruptive(const Step& step) {
  return std::holds_alternative<RestartPod>(step) || std::holds_alternative<RemoveBroker>(step) ||
         std::holds_alternative<ReplaceVolume>(step);
}

}  // namespace millrace::plan
