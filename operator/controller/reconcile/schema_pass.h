#pragma once

#include <chrono>

#include "operator/api/kafka_schema.h"
#include "operator/controller/observe/mirror_views.h"
#include "operator/controller/observe/observe.h"

namespace millrace::controller {

struct SchemaPassContext {
  kube::Client& kube;
  KafkaClients& clients;
  TopicIndex& index;  // of KafkaSchemas
  MirrorViews& mirrors;
  const TopicScope& scope;
  Timestamp now_ms = 0;
};

// A deleted KafkaSchema tries to delete its subject for this long, and then leaves it.
inline constexpr std::chrono::seconds kSubjectDeletionMax{60};

// Reconciles one KafkaSchema, and returns the time until the next pass. Errors: those of kube::Client.
//
// - It writes to the registry only if the level differs or the schema is missing. A standby whose read-only registry
//   has both is therefore ready.
// - status.compatibility is written before the registry gets the level, so a pass can end at any point.
// - Only deletionPolicy Delete needs a finalizer.
Result<std::chrono::milliseconds> reconcile_schema(const SchemaPassContext& context, const api::KafkaSchema& schema);

}  // namespace millrace::controller
