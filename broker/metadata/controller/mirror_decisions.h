#pragma once

#include <set>

#include "broker/metadata/commands/mirror_commands.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {

Decision<Status> decide(const ControllerState& state, const ChangeMirrors& command, const DecisionContext& context);

// Fails with invalid_config if a client changes a setting that the topic's mirror would set back.
Status check_mirrored_config(const ClusterImage& image, const TopicImage& topic, const ConfigValues& after);

// decide_mirrored_access.cc
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const FollowAcls& command,
                  const DecisionContext& context);
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const FollowQuotas& command,
                  const DecisionContext& context);
// A client has set these quotas, so they no longer follow the source of a mirror.
void release_mirrored_quotas(std::vector<machine::Record>& records, const ClusterImage& image,
                             const std::set<QuotaEntity>& changed);

// decide_mirrored_topics.cc
bool has_copy_id(const ClusterImage& image, const FollowTopic& command);  // it creates a topic with kCopyId
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const FollowTopic& command,
                  const DecisionContext& context);
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const StepTopics& command,
                  const DecisionContext& context);
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const CreateSavedTopic& command,
                  const DecisionContext& context);

}  // namespace millrace::metadata
