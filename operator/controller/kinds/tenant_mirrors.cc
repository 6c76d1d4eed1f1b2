#include "operator/controller/kinds/tenant_mirrors.h"

#include <algorithm>
#include <vector>

#include "broker/base/strings.h"
#include "broker/kafka_client/error_words.h"
#include "broker/metadata/config/tenant_limits.h"
#include "broker/protocol/mirror_api.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/logger.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/plan/mirrors/mirror_properties.h"

namespace millrace::controller {
namespace {

Status pause_refused_mirrors(const Services& services, const api::KafkaCluster& cluster,
                             const plan::ClusterObserved& observed) {
  TRY_ASSIGN(const LentKafka kafka, client_of(services.clients, cluster, observed.pods));
  const Result<std::vector<plan::MirrorReport>> mirrors = services.mirrors.list(*kafka, cluster.object.key());
  if (!mirrors && mirrors.error().code == Errc::unsupported_version) return ok();
  TRY(mirrors);
  Status result = ok();
  for (const plan::MirrorReport& mirror : *mirrors) {
    const std::string why = why_mirror_must_pause(mirror, cluster);
    if (why.empty() || mirror.state == protocol::mirror_state::kPaused) continue;
    protocol::ManageMirrorsRequest request;
    request.action = static_cast<int8_t>(protocol::MirrorAction::pause);
    request.name = mirror.name;
    request.owner = mirror.owner;
    request.force = true;  // releases it
    TRY_ASSIGN(const protocol::ManageMirrorsResponse response, kafka->manage_mirrors(request));
    if (response.error_code != 0) {  // The other mirrors must not wait for this one.
      result = Error{Errc::policy_violation,
                     "mirror " + mirror.name + ": " + admin::words_of(response.error_code, response.error_message)};
      continue;
    }
    const std::string words = "paused mirror " + mirror.name + " of KafkaMirror " + mirror.owner + ", because " + why;
    write_event(services.kube, cluster.object, {true, "MirrorPaused", plan::mirror_message({words})},
                services.clock.wall_ms());
  }
  return result;
}

}  // namespace

std::string why_mirror_must_pause(const plan::MirrorReport& mirror, const api::KafkaCluster& cluster) {
  const std::string name_space = mirror.owner.substr(0, mirror.owner.find('/'));
  const std::vector<std::string> used =
      split_list(plan::mirror_property(plan::properties_of(mirror), protocol::mirror_property::kTenantPrefixes));
  if (used.empty() || name_space.empty() || name_space == cluster.name_space) return {};
  if (!api::admits(cluster.mirror_namespaces, name_space))
    return "spec.mirrorNamespaces does not list namespace " + name_space;
  const std::vector<std::string> allowed = api::prefixes_of(cluster.namespace_prefixes, name_space);
  const auto lost = std::ranges::find_if(used, [&](const std::string& prefix) {
    return std::ranges::none_of(allowed, [&](const std::string& one) { return prefix.starts_with(one); });
  });
  if (lost == used.end()) return {};
  return "spec.namespacePrefixes does not give the prefix '" + *lost + "' to namespace " + name_space;
}

std::optional<plan::Condition> lack_of_room(const api::KafkaMirror& mirror,
                                            const std::vector<plan::MirrorReport>& all) {
  std::vector<std::string> held;
  for (const plan::MirrorReport& one : all) {
    if (one.name == mirror.mirror) return std::nullopt;
    if (one.name.starts_with(mirror.name_space + "_")) held.push_back(one.name);
  }
  if (!mirror.is_tenant() || held.size() < metadata::kMirrorsOfTenantMax) return std::nullopt;
  return plan::stalled("TooManyMirrors",
                       "a namespace can have at most " + std::to_string(metadata::kMirrorsOfTenantMax) +
                           " mirrors, including those that deleted KafkaMirrors have left. Namespace " +
                           mirror.name_space + " has " + join(held, ", "));
}

bool TenantMirrors::check(const Services& services, const api::KafkaCluster& cluster,
                          const plan::ClusterObserved& observed) {
  const TimePoint began = services.clock.now();
  if (cluster.generation > generation_) {
    generation_ = cluster.generation;
    checks_left_ = 2;
    due_at_ = began;
  }
  if (checks_left_ == 0 || cluster.generation < generation_ || !observed.kafka.is_certain() ||
      cluster.object.annotation(desired::kPaused) == "true") {
    return false;
  }
  if (began < due_at_) return has_failed_;
  const Status done = pause_refused_mirrors(services, cluster, observed);
  const TimePoint now = services.clock.now();
  has_failed_ = !done;
  if (done) {
    --checks_left_;
    due_at_ = now + kSecondCheck;
  } else {
    kLog.warn("cannot pause the mirrors that the cluster does not allow",
              {{"object", cluster.object.key().to_string()}, {"error", done.error().to_string()}});
    due_at_ = now + (now - began) + kRetry;  // Brokers that do not answer must leave time for the cluster's plan.
  }
  return has_failed_;
}

}  // namespace millrace::controller
