#pragma once

#include <vector>

#include "broker/metadata/commands/tier_commands.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {

// Decides whether a topic with `config` is tiered, and adds or removes kTierId accordingly. `topic` is its present
// state, or null for a new topic. Fails with invalid_config.
Status plan_tiering(const ClusterImage& image, const TopicImage* topic, ConfigValues& config,
                    const DecisionContext& context);
// Adds the records that follow if `config` replaces the topic's configuration. A deleted topic has an empty one.
void add_tiering_change(std::vector<machine::Record>& records, const ClusterImage& image, const TopicImage* topic,
                        const ConfigValues& config);

// Also takes the confirmation of a move.
Decision<Status> decide(const ControllerState& state, const CommitRemoteLog& command, const DecisionContext& context);
Decision<Status> decide(const ClusterImage& image, const CommitRemoteLog& command);
Decision<Status> decide(const ClusterImage& image, const ForgetTier& command);

}  // namespace millrace::metadata
