#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/base/config_table.h"
#include "broker/protocol/messages/manage_mirrors.h"
#include "operator/api/kafka_mirror.h"
#include "operator/plan/plan.h"

// Turns what the brokers report about a mirror into the status of its KafkaMirror. The results contain no number that
// changes while a mirror simply copies, so that the status is rarely written. Pure.
namespace millrace::plan {

using MirrorReport = protocol::ManageMirrorsResponse::MirrorStatus;

ConfigValues properties_of(const MirrorReport& mirror);
// Whether a topic in this state is a copy that can be promoted.
bool is_copy(std::string_view topic_state);
// Whether the mirror has no topics only because it has not listed those of its source yet.
bool is_starting(const MirrorReport& mirror);

void add_mirror_facts(const MirrorReport& mirror, api::KafkaMirrorStatus& status);
// The condition Ready of a mirror that has its specification. `is_paused`: the specification asks for a pause.
Condition mirror_readiness(const MirrorReport& mirror, bool is_paused);
std::optional<Condition> mirror_warning(const MirrorReport& mirror);

// Joins texts, which may come from the source, into one printable line that fits into an Event.
std::string mirror_message(const std::vector<std::string>& texts);

}  // namespace millrace::plan
