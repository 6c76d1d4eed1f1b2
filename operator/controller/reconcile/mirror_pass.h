#pragma once

#include <chrono>

#include "operator/api/kafka_mirror.h"
#include "operator/controller/observe/kafka_clients.h"
#include "operator/controller/observe/mirror_views.h"
#include "operator/controller/reconcile/mirror_memory.h"

namespace millrace::controller {

struct MirrorPassContext {
  kube::Client& kube;
  KafkaClients& clients;
  MirrorViews& views;
  MirrorMemory& memory;
  const ClusterView& cluster;
  const Clock& clock;
};

// Reconciles one KafkaMirror, and returns the time until the next pass. It can take a minute if the source is down.
//
// - Each pass reads the Secrets, because the operator does not watch them.
// - A missing Secret or a refused change leaves an existing mirror running, and does not hold up a promotion.
// - The mirror of a tenant is paused while the cluster does not admit it, or while it has outdated prefixes.
// - A deleted KafkaMirror removes its mirror if all topics are promoted, and otherwise pauses and releases it. It
//   waits at most a minute for brokers that do not answer.
//
// Errors: those of kube::Client. The status shows all others.
Result<std::chrono::milliseconds> reconcile_mirror(const MirrorPassContext& context, const api::KafkaMirror& mirror);

}  // namespace millrace::controller
