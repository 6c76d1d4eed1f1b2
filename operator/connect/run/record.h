#pragma once

#include "operator/connect/connectors/decide.h"
#include "operator/kube/client.h"

// Writes what a reconciliation has found. Errors: those of kube::Client.
namespace millrace::kafka_connect {

// Writes the status if it differs, and then the plan's notes as Events. It cuts long messages.
Result<kube::Object> record_status(kube::Client& kube, const kube::Object& object, kube::Json fields, plan::Plan plan,
                                   Timestamp now_ms);
// Keeps all of the status but its conditions.
Status record_refusal(kube::Client& kube, const kube::Object& object, plan::Condition ready, Timestamp now_ms);
// Writes the finalizer, the status and the Events. With a change, a success also proves that `connector` was current.
Status record_decision(kube::Client& kube, const kube::Object& connector, const Decision& decision, Timestamp now_ms);

}  // namespace millrace::kafka_connect
