#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"
#include "operator/plan/rollout/rollout_record.h"

// Compares two revisions: what has changed, and whether that can be undone.
namespace millrace::plan {

// Whether a rollback may return a field of the specification, or a broker property, to its previous value. None: it is
// not classified, which a test forbids for those of this release.
std::optional<bool> may_take_back_field(std::string_view name);
std::optional<bool> may_take_back_property(std::string_view name);

// Such as "spec.resources.limits.memory (1Gi to 6Mi)". It has no values of properties or of the pod template, which
// may be secret.
std::string change_between(const Revision& before, const Revision& after);

// Whether the brokers run the same image with the same settings in both, so that only a restart lies between them.
bool is_same_but_for_restart(const Revision& before, const Revision& after);

// Whether the change can make a difference to the scheduler.
bool affects_scheduling(const Revision& before, const Revision& after);

// Why the brokers must not return from `failed` to record.previous; "" if they may.
std::string why_no_rollback(const RolloutRecord& record, const Revision& failed, const ClusterObserved& observed);
// The same, only for the image.
std::string why_image_stays(const RolloutRecord& record, const Revision& failed);

// `now` with the fields that a rollback takes back as they were in `previous`. An error if they are no longer valid.
// spec.template stays if the previous one needs an object that is gone.
Result<api::KafkaCluster> with_fields_of(const Revision& previous, const api::KafkaCluster& now,
                                         const ClusterObserved& observed, bool keeps_image);

}  // namespace millrace::plan
