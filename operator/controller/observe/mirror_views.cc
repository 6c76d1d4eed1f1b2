#include "operator/controller/observe/mirror_views.h"

#include <algorithm>

#include "broker/kafka_client/error_words.h"
#include "broker/protocol/mirror_api.h"
#include "operator/plan/mirrors/mirror_properties.h"

namespace millrace::controller {
namespace {

Result<std::vector<plan::MirrorReport>> ask_for_mirrors(admin::Client& kafka) {
  protocol::ManageMirrorsRequest request;
  request.action = static_cast<int8_t>(protocol::MirrorAction::list);
  TRY_ASSIGN(protocol::ManageMirrorsResponse response, kafka.manage_mirrors(request));
  if (response.error_code == 0) return std::move(response.mirrors);
  return Error{Errc::not_controller, admin::words_of(response.error_code, response.error_message)};
}

}  // namespace

std::vector<api::KafkaMirror> MirrorViews::active_resources(const kube::ObjectKey& cluster) const {
  std::vector<api::KafkaMirror> active;
  for (const kube::Object& object : resources_(cluster)) {
    Result<api::KafkaMirror> read = api::KafkaMirror::from(object);
    if (read && !read->is_deleting && !read->paused) active.push_back(*std::move(read));
  }
  return active;
}

Result<std::vector<plan::MirrorReport>> MirrorViews::list(admin::Client& kafka, const kube::ObjectKey& cluster) {
  namespace state = protocol::mirror_state;
  const TimePoint began = clock_.now();
  Result<std::vector<plan::MirrorReport>> mirrors = ask_for_mirrors(kafka);
  const TimePoint now = clock_.now();
  // A controller that does not answer must leave the threads time for the topics of other clusters.
  const auto view = std::make_shared<View>(View{.expires_at = mirrors ? now + kKept : now + kKept + (now - began)});
  const std::shared_ptr<const View> before = view_of(cluster);
  if (mirrors) {
    for (const plan::MirrorReport& mirror : *mirrors) {
      const bool takes_topics = mirror.state != state::kPromoted && mirror.state != state::kPaused;
      // The primary cluster of a pair creates its topics also while the standby is down.
      const bool is_primary_alone =
          mirror.state == state::kUnreachable &&
          std::ranges::none_of(mirror.topics, [](const auto& topic) { return plan::is_copy(topic.state); });
      view->mirrors[mirror.name] = {plan::properties_of(mirror),
                                    takes_topics && !mirror.knows_topics && !is_primary_alone};
      for (const auto& topic : mirror.topics) {
        const bool is_missing = topic.state == state::kSkipped || topic.state == state::kDeleted;
        if (is_missing && takes_topics)
          view->topics.try_emplace(topic.name, plan::TopicMirror{mirror.name, topic.state});
        if (!is_missing && topic.state != state::kPromoted) view->topics[topic.name] = {mirror.name, topic.state};
      }
    }
  } else if (mirrors.error().code != Errc::unsupported_version) {
    view->trouble = mirrors.error().to_string();
    if (before) view->topics = before->topics;
  }
  {
    const MutexLock lock(mutex_);
    if (!views_.contains(cluster) && views_.size() >= kClustersMax) views_.erase(views_.begin());
    views_[cluster] = view;
  }
  if (before && before->topics != view->topics) on_change_(cluster);
  return mirrors;
}

std::shared_ptr<const MirrorViews::View> MirrorViews::view_of(const kube::ObjectKey& cluster) const {
  const MutexLock lock(mutex_);
  const auto found = views_.find(cluster);
  return found == views_.end() ? nullptr : found->second;
}

std::shared_ptr<const MirrorViews::View> MirrorViews::fresh_view_of(admin::Client& kafka,
                                                                    const kube::ObjectKey& cluster) {
  std::shared_ptr<const View> view = view_of(cluster);
  if (!view || clock_.now() >= view->expires_at) {
    static_cast<void>(list(kafka, cluster));  // the view has the error
    view = view_of(cluster);
  }
  return view;
}

void MirrorViews::observe(admin::Client& kafka, const api::KafkaCluster& cluster, const api::KafkaTopic& topic,
                          plan::TopicObserved& observed) {
  const std::shared_ptr<const View> view = fresh_view_of(kafka, topic.cluster);
  observed.mirrors_trouble = view ? view->trouble : "the operator has too many clusters";
  if (!view) return;
  if (const auto found = view->topics.find(topic.topic); found != view->topics.end()) {
    const std::string& state = found->second.state;
    const bool is_own = state == protocol::mirror_state::kSkipped || state == protocol::mirror_state::kDeleted;
    if (!observed.topic || !is_own) observed.mirror = found->second;
  } else if (!observed.topic && view->trouble.empty()) {
    std::string name = coming_mirror(*view, cluster, topic);
    if (!name.empty()) observed.mirror = plan::TopicMirror{std::move(name), ""};
  }
}

std::string MirrorViews::coming_mirror(const View& view, const api::KafkaCluster& cluster,
                                       const api::KafkaTopic& topic) const {
  for (const auto& [name, mirror] : view.mirrors) {
    if (mirror.may_find_topics && plan::selects_topic(mirror.properties, topic.topic)) return name;
  }
  for (const api::KafkaMirror& resource : active_resources(topic.cluster)) {
    if (!plan::why_mirror_is_refused(resource.name_space, cluster).empty()) continue;
    const Result<ConfigValues> wanted = plan::mirror_properties(resource, cluster.namespace_prefixes);
    if (!wanted || !plan::selects_topic(*wanted, topic.topic)) continue;
    const auto listed = view.mirrors.find(resource.mirror);
    if (listed == view.mirrors.end() || !plan::selects_topic(listed->second.properties, topic.topic)) {
      return resource.mirror;
    }
  }
  return {};
}

std::string MirrorViews::coming_import(admin::Client& kafka, const kube::ObjectKey& cluster) {
  const std::shared_ptr<const View> view = fresh_view_of(kafka, cluster);
  for (const api::KafkaMirror& resource : active_resources(cluster)) {
    if (resource.is_tenant() || !resource.source.schema_registry) continue;
    const bool is_listed =
        view && view->mirrors.contains(resource.mirror) &&
        view->mirrors.at(resource.mirror).properties.contains(protocol::mirror_property::kSchemasUrl);
    if (!is_listed) return resource.mirror;
  }
  return {};
}

}  // namespace millrace::controller
