#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "operator/kube/client.h"
#include "operator/plan/plan.h"

namespace millrace::controller {

// The new status: `fields` with conditions and observedGeneration. Conditions and blocks that have not changed keep
// their times from `object`. Pure.
kube::Json composed_status(const kube::Object& object, kube::Json fields, const plan::Plan& plan, Timestamp now);
// `status` with these conditions in the place of those of their types. They keep their observedGeneration. Pure.
kube::Json with_conditions(kube::Json status, const std::vector<plan::Condition>& conditions, Timestamp now);
// Writes the status if it differs, and returns the object with it. Error: conflict if the object has changed since it
// was read.
Result<kube::Object> write_status(kube::Client& kube, const kube::Object& object, kube::Json status);

// A step that sets these fields of the status, and keeps the others. Its success proves that the resource was current.
plan::Call record_status(kube::Json fields);

}  // namespace millrace::controller
