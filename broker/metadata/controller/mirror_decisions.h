#pragma once

#include "broker/metadata/commands/mirror_commands.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {

Decision<Status> decide(const ControllerState& state, const ChangeMirrors& command, const DecisionContext& context);

// Fails with invalid_config if a client changes a setting that the topic's mirror would set back.
Status check_mirrored_config(const ClusterImage& image, const TopicImage& topic, const ConfigValues& after);

// decide_mirrored_topics.cc
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const FollowTopic& command,
                  const DecisionContext& context);
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const StepTopics& command,
                  const DecisionContext& context);
Status add_change(std::vector<machine::Record>& records, const ControllerState& state, const CreateSavedTopic& command,
                  const DecisionContext& context);

}  // namespace millrace::metadata
