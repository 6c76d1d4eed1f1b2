// Both sides of a switch between two Millrace clusters. The standby keeps each message in its metadata until the source
// has acknowledged it. Every message can be repeated.
#include <algorithm>

#include "broker/base/strings.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/recovery.h"
#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {
namespace {

using Message = MirroredTopic::Message;
using MessageChange = std::function<std::optional<MirroredTopic>(const MirroredTopic&)>;  // nothing: no change
namespace keys = protocol::mirror_property;

static_assert(static_cast<int8_t>(Message::follow) == static_cast<int8_t>(protocol::HandOver::follow));

// Earlier releases would take a list for one regular expression.
std::string without_lists(std::string_view name, const std::string& value) {
  return name.ends_with(".pattern") || name.ends_with(".exclude") ? protocol::pattern_of_list(value) : value;
}

// For a mirror in the other direction. Credentials are never sent, because the source is not trusted with them.
std::vector<Request::MirrorProperty> properties_for_source(const metadata::ClusterImage& image, const Mirror& mirror) {
  std::vector<std::string> addresses;
  for (const auto& [id, broker] : image.brokers) {
    const metadata::ListenerEndpoint* const endpoint = broker.endpoint(mirror.listener);
    if (endpoint != nullptr && addresses.size() < 10) addresses.push_back(host_port(endpoint->host, endpoint->port));
  }
  std::vector<Request::MirrorProperty> properties{{std::string(keys::kSource), join(addresses, ",")}};
  for (const auto& [name, value] : mirror.properties) {
    if (name.starts_with("topics.") || name.starts_with("groups.") || name == keys::kTenantPrefixes ||
        name == keys::kBytesPerSecond)
      properties.push_back({name, without_lists(name, value)});
  }
  return properties;
}

bool is_due(const metadata::ClusterImage& image, const MirroredTopic& entry, Message message) {
  if (entry.message != message) return false;
  return message != Message::follow || !entry.ends.empty() || image.find_topic(entry.id) == nullptr;
}

Task<Status> change_messages(Watch& watch, const MessageChange& change) {
  const metadata::ImagePointer image = watch.context.image();
  std::vector<TopicStep> steps;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    if (std::optional<MirroredTopic> next = change(*entry)) steps.push_back({*entry, std::move(next)});
  }
  co_return co_await watch.context.step_topics(std::move(steps));
}

MirroredTopic with_message(MirroredTopic entry, Message message) {
  entry.message = message;
  return entry;
}

// A mirror's source can choose any topic ID, so the name must match too.
const metadata::TopicImage* topic_of(const metadata::ClusterImage& image, const Request::TopicHandOver& told) {
  const metadata::TopicImage* const topic = image.find_topic(told.topic_id);
  return topic != nullptr && (told.name.empty() || told.name == topic->name) ? topic : nullptr;
}

// Prefers the mirror that has had the topics, and then one that selects them. A tenant's source can claim any cluster
// ID, so a tenant's mirror gets no new topics from an administrator's standby, and none at all once it is released.
const Mirror* find_mirror_back(const metadata::ClusterImage& image, const Request& request) {
  const Mirror* best = nullptr;
  int best_rank = 0;
  const bool is_from_tenant =
      std::ranges::any_of(request.properties, [](const auto& one) { return one.name == keys::kTenantPrefixes; });
  for (const auto& each : mirrors_of(image).by_name) {
    const Mirror& mirror = *each.second;
    const Result<Spec> spec = Spec::parse(mirror.properties);
    if (mirror.source_cluster != request.cluster_id || !spec) continue;
    bool had_one = false, sees_all = true, selects_one = false, selects_all = true;
    for (const Request::TopicHandOver& one : request.hand_overs) {
      const metadata::TopicImage* const topic = topic_of(image, one);
      const MirroredTopic* const entry = find_mirrored(image, one.topic_id);
      had_one = had_one || (entry != nullptr && entry->mirror == mirror.name);
      if (topic == nullptr) continue;
      sees_all = sees_all && spec->may_see(topic->name);
      const bool selects = spec->has_topic(topic->name);
      selects_one = selects_one || selects;
      selects_all = selects_all && selects;
    }
    const bool is_released = mirror.is_paused && (mirror.owner.empty() || !is_from_tenant);
    if (spec->tenant_prefixes && (is_released || (!is_from_tenant && !had_one))) continue;
    const int rank =
        sees_all ? 8 * int{had_one} + 4 * int{selects_all} + 2 * int{mirror.name == request.name} + int{selects_one}
                 : 0;
    if (rank > best_rank) best = &mirror;
    best_rank = std::max(best_rank, rank);
  }
  return best;
}

bool has_same_groups(const Mirror& mirror, const Request& request) {
  ConfigValues own = mirror.properties, told;
  for (const Request::MirrorProperty& property : request.properties) told[property.name] = property.value;
  for (ConfigValues* const values : {&own, &told}) {
    std::erase_if(*values, [](const auto& each) { return !each.first.starts_with("groups.") || each.second.empty(); });
    for (auto& [name, value] : *values) value = without_lists(name, value);
  }
  return own == told;
}

Task<Result<std::string>> create_mirror_back(const Context& context, const Request& request, std::string listener,
                                             Response& response) {
  const metadata::ImagePointer image = context.image();
  // It picks up topics only once it follows, because the switch may be taken back.
  Mirror mirror{
      .name = request.name, .source_cluster = request.cluster_id, .listener = std::move(listener), .is_finished = true};
  if (find_mirror(*image, mirror.name) != nullptr) mirror.name += "-back";
  if (find_mirror(*image, mirror.name) != nullptr)
    co_return Error{Errc::policy_violation,
                    "the source needs a mirror of this cluster, and has another one of that name"};
  for (const Request::MirrorProperty& property : request.properties) mirror.properties[property.name] = property.value;
  CO_TRY(Spec::parse(mirror.properties));
  CO_TRY(co_await context.set_mirror(std::nullopt, mirror));
  response.warnings.push_back("The source had no mirror of this cluster, and has created " + mirror.name + " for " +
                              mirror.properties[std::string(keys::kSource)] +
                              ". If that needs TLS or a login, run `millrace mirror create --replace` there.");
  co_return mirror.name;
}

// Returns those of the deleted topics that the source may still treat as its own, although it has acknowledged their
// `follow`. Releases that lack kCheckedCopiesLevel ignore that message.
Task<Result<std::set<Uuid>>> ignored_by_source(Watch& watch, Source& source,
                                               std::vector<const MirroredTopic*> deleted) {
  std::set<Uuid> ignored;
  if (deleted.empty()) co_return ignored;
  CO_TRY_ASSIGN(const bool obeys, co_await source.has_level(metadata::kCheckedCopiesLevel));
  if (obeys) co_return ignored;
  CO_TRY_ASSIGN(const auto states, co_await states_at_source(watch, source));
  std::vector<std::string> names;
  for (const MirroredTopic* const entry : deleted) names.push_back(entry->name);
  Task<Result<SourceView>> viewing = source.view(std::move(names));
  CO_TRY_ASSIGN(const SourceView view, co_await viewing);
  for (const MirroredTopic* const entry : deleted) {
    const auto state = states.find(entry->name);
    const bool follows = state != states.end() && state->second != protocol::mirror_state::kPromoted &&
                         state->second != protocol::mirror_state::kReadOnly;
    if (!follows && !view.lacks(entry->name, entry->source_id)) ignored.insert(entry->id);
  }
  co_return ignored;
}

// An older source would follow a topic that this cluster does not have, and halt after it has truncated its own.
Task<Status> check_knows_standby_ids(Source& source, std::string own_cluster) {
  Request request;
  request.action = static_cast<int8_t>(protocol::MirrorAction::list);
  request.cluster_id = std::move(own_cluster);
  CO_TRY_ASSIGN(const Response response, co_await source.call(Source::kAnyBroker, request));
  CO_TRY(check_code(response.error_code, "the source", response.error_message));
  if (response.knows_standby_topic_ids) co_return ok();
  co_return Error{Errc::policy_violation, "it must be upgraded before it can follow the copies of a tenant"};
}

}  // namespace

Result<std::optional<TopicStep>> step_for(const metadata::ClusterImage& image, const Request& request,
                                          const Request::TopicHandOver& told, Timestamp now_ms) {
  const std::optional<TopicStep> nothing;
  const metadata::TopicImage* const topic = topic_of(image, told);
  const MirroredTopic* const entry = find_mirrored(image, told.topic_id);
  const auto message = static_cast<Message>(told.message);
  if (topic == nullptr || metadata::is_internal_topic(topic->name)) return nothing;
  const metadata::MirrorRole role = mirror_role(image, topic->id);
  const bool is_own = role == metadata::MirrorRole::read_only &&
                      find_mirror(image, entry->mirror)->source_cluster == request.cluster_id;
  if (role != metadata::MirrorRole::none && !is_own) {
    if (message != Message::refuse_writes) return nothing;
    return Error{Errc::policy_violation, "topic " + topic->name + " has another primary, or is switching to one"};
  }
  // A topic has one entry, and the new one would lack the message.
  const bool owes_message = entry != nullptr && entry->message != Message::none &&
                            find_mirror(image, entry->mirror)->source_cluster != request.cluster_id;
  if (owes_message && message == Message::refuse_writes) {
    return Error{Errc::policy_violation, "its mirror " + entry->mirror +
                                             " has not reached the previous primary of topic " + topic->name +
                                             " yet; delete that mirror if the previous primary is gone for good"};
  }
  const Offset told_at{request.metadata_offset};
  if (is_own && told_at < entry->told_at && message != Message::follow) return Errc::conflict;
  TopicStep step{entry == nullptr ? std::nullopt : std::optional(*entry), std::nullopt};
  if (message == Message::accept_writes) return is_own ? std::optional(step) : nothing;
  MirroredTopic next{.id = topic->id,
                     .name = topic->name,
                     .source_id = told.standby_topic_id.is_zero() ? topic->id : told.standby_topic_id,
                     .stage = Stage::read_only,
                     .since_ms = is_own ? entry->since_ms : now_ms,
                     .told_at = told_at};
  if (owes_message)
    add_note(next,
             "The source of mirror " + entry->mirror + " was not told of the promotion, and may still accept writes.");
  if (message == Message::follow && told.first_epoch == 0) {
    // A standby acknowledges nothing, even if the new primary has deleted the topic. The copy keeps its records, and
    // halts.
    if (entry != nullptr && entry->promoted_ms > told.promoted_ms) return nothing;
    next.stage = Stage::copying;
  } else if (message == Message::follow) {
    // This cluster has been promoted since.
    if (LeaderEpoch{told.first_epoch} <= first_epoch_of(*topic)) return nothing;
    next.stage = Stage::saving;
    next.complete_ms = std::min(told.promoted_ms, now_ms);
    next.cuts_by_epoch = true;
    for (size_t i = 0; i < topic->partitions.size(); ++i)
      next.cuts[PartitionIndex{static_cast<int32_t>(i)}] =
          Offset{i < told.ends.size() ? std::max<int64_t>(told.ends[i], 0) : 0};
    step.epoch_min = LeaderEpoch{told.first_epoch};
  } else if (message != Message::refuse_writes) {
    return Errc::invalid_argument;
  }
  step.next = std::move(next);
  return std::optional(std::move(step));
}

Task<Result<Response>> tell_source(Watch& watch, Source& source, Message message, const SourceView* view) {
  const metadata::ImagePointer image = watch.context.image();
  const Mirror* const mirror = find_mirror(*image, watch.name);
  if (mirror == nullptr) co_return Errc::conflict;
  Request request;
  request.action = static_cast<int8_t>(protocol::MirrorAction::hand_over);
  request.name = watch.name;
  request.properties = properties_for_source(*image, *mirror);
  request.cluster_id = image->cluster_id;
  request.metadata_offset = image->applied.value();
  std::vector<TopicStep> acknowledged;
  std::vector<const MirroredTopic*> deleted;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    if (!is_due(*image, *entry, message)) continue;
    Request::TopicHandOver& one = request.hand_overs.emplace_back();
    one.topic_id = entry->source_id;
    one.name = entry->name;
    if (entry->id != entry->source_id) one.standby_topic_id = entry->id;
    one.message = static_cast<int8_t>(message);
    if (message != Message::refuse_writes) acknowledged.push_back({*entry, with_message(*entry, Message::none)});
    if (const SourceTopic* const seen = view == nullptr ? nullptr : view->find(entry->name, entry->source_id))
      one.ends.resize(seen->partitions.size());  // only their number counts; see check_read_only()
    if (message != Message::follow) continue;
    const metadata::TopicImage* const topic = image->find_topic(entry->id);
    if (topic == nullptr) deleted.push_back(entry);
    one.first_epoch = topic == nullptr ? 0 : first_epoch_of(*topic).value();
    one.promoted_ms = entry->promoted_ms;
    for (const Offset end : entry->ends) one.ends.push_back(end.value());
  }
  if (request.hand_overs.empty())
    co_return message == Message::refuse_writes ? Result<Response>(Errc::conflict) : Response();
  const auto has_own_id = [](const Request::TopicHandOver& one) { return !one.standby_topic_id.is_zero(); };
  if (message != Message::accept_writes && std::ranges::any_of(request.hand_overs, has_own_id)) {
    CO_TRY(co_await check_knows_standby_ids(source, image->cluster_id));
  }
  CO_TRY_ASSIGN(Response response, co_await source.call(Source::kAnyBroker, request));
  Status accepted = check_code(response.error_code, "the source", response.error_message);
  if (code_of(response.error_code) == protocol::ErrorCode::policy_violation)
    accepted.error().code = Errc::policy_violation;
  // A source that denies this has not been made read-only, unless its ACLs have changed since.
  if (!accepted && !(message == Message::accept_writes && accepted.error().code == Errc::permission_denied))
    co_return accepted.error();
  CO_TRY_ASSIGN(const std::set<Uuid> ignored, co_await ignored_by_source(watch, source, std::move(deleted)));
  std::erase_if(acknowledged, [&](const TopicStep& step) { return step.next && ignored.contains(step.next->id); });
  CO_TRY(co_await watch.context.step_topics(std::move(acknowledged)));
  co_return response;
}

Task<Result<std::vector<Response::MirrorStatus>>> mirrors_at_source(Watch& watch, Source& source) {
  if (!watch.source_has_mirrors) co_return std::vector<Response::MirrorStatus>();
  Request request;
  request.action = static_cast<int8_t>(protocol::MirrorAction::list);
  request.cluster_id = watch.context.image()->cluster_id;
  CO_TRY_ASSIGN(Response response, co_await source.call(Source::kAnyBroker, request));
  const Status listed = check_code(response.error_code, "listing the source's mirrors", response.error_message);
  if (!listed && listed.error().code != Errc::permission_denied) co_return listed.error();
  const metadata::ImagePointer image = watch.context.image();
  // A tenant's mirror does not make the source a standby of this cluster.
  std::erase_if(response.mirrors, [&](const Response::MirrorStatus& one) {
    const bool is_of_tenant =
        std::ranges::any_of(one.properties, [](const auto& each) { return each.name == keys::kTenantPrefixes; });
    return one.source_cluster_id != image->cluster_id || (is_of_tenant && !source.access().spec.tenant_prefixes);
  });
  co_return std::move(response.mirrors);
}

Task<Result<std::map<std::string, std::string>>> states_at_source(Watch& watch, Source& source) {
  std::map<std::string, std::string> states;
  CO_TRY_ASSIGN(const std::vector<Response::MirrorStatus> mirrors, co_await mirrors_at_source(watch, source));
  for (const Response::MirrorStatus& mirror : mirrors) {
    for (const auto& topic : mirror.topics) {
      if (topic.state != protocol::mirror_state::kDeleted && topic.state != protocol::mirror_state::kSkipped)
        states[topic.name] = topic.state;
    }
  }
  co_return states;
}

Task<Status> release_forgotten_topics(Watch& watch, Source& source) {
  CO_TRY_ASSIGN(const auto states, co_await states_at_source(watch, source));
  const MessageChange release = [&](const MirroredTopic& entry) {
    const auto state = states.find(entry.name);
    const bool is_forgotten = entry.message == Message::none && !entry.is_followed && entry.stage <= Stage::promoted &&
                              state != states.end() && state->second == protocol::mirror_state::kReadOnly;
    return is_forgotten ? std::optional(with_message(entry, Message::accept_writes)) : std::nullopt;
  };
  co_return co_await change_messages(watch, release);
}

Task<Status> settle_with_source(Watch& watch, Source& source) {
  const Timestamp now_ms = watch.context.clock->wall_ms();
  const MessageChange expiry = [&](const MirroredTopic& entry) {
    const bool has_expired = entry.message == Message::refuse_writes && now_ms >= entry.switch_until_ms;
    return has_expired ? std::optional(with_message(entry, Message::accept_writes)) : std::nullopt;
  };
  CO_TRY(co_await change_messages(watch, expiry));
  if (!watch.source_has_mirrors) {
    const MessageChange drop = [](MirroredTopic entry) {
      if (entry.message == Message::follow) entry.is_followed = false;
      return std::optional(with_message(std::move(entry), Message::none));
    };
    co_return co_await change_messages(watch, drop);
  }
  CO_TRY(co_await tell_source(watch, source, Message::accept_writes));
  CO_TRY(co_await tell_source(watch, source, Message::follow));
  co_return ok();
}

Task<Status> abandon_switch(Watch& watch) {
  bool may_be_read_only = false;
  const MessageChange release = [&](const MirroredTopic& entry) {
    const bool is_switching = entry.message == Message::refuse_writes || entry.message == Message::accept_writes;
    may_be_read_only = may_be_read_only || is_switching;
    return is_switching ? std::optional(with_message(entry, Message::accept_writes)) : std::nullopt;
  };
  CO_TRY(co_await change_messages(watch, release));
  if (!may_be_read_only) co_return ok();
  Source source(watch.context);
  CO_TRY(co_await watch.prepare(source));
  CO_TRY(co_await tell_source(watch, source, Message::accept_writes));
  co_return ok();
}

Task<Result<std::string>> take_hand_over(const Context& context, const Request& request, std::string listener,
                                         Response& response) {
  const metadata::ImagePointer image = context.image();
  if (request.cluster_id.empty() || request.cluster_id == image->cluster_id) co_return Errc::invalid_argument;
  std::vector<TopicStep> steps;
  for (const Request::TopicHandOver& told : request.hand_overs) {
    CO_TRY_ASSIGN(std::optional<TopicStep> step, step_for(*image, request, told, context.clock->wall_ms()));
    if (step) steps.push_back(*std::move(step));
  }
  const auto has_stage = [&](Stage stage) {
    return std::any_of(steps.begin(), steps.end(),
                       [stage](const TopicStep& step) { return step.next && step.next->stage == stage; });
  };
  const bool follows = has_stage(Stage::saving) || has_stage(Stage::copying);
  std::string name;
  if (const Mirror* const known = find_mirror_back(*image, request)) {
    name = known->name;
    if (has_stage(Stage::read_only) && !has_same_groups(*known, request)) {
      response.warnings.push_back("The source's mirror " + name +
                                  " selects other groups than this one, so a switch back may lack offsets. Change it "
                                  "there with `millrace mirror create --replace`.");
    }
  }
  if (name.empty() && (follows || has_stage(Stage::read_only))) {
    CO_TRY_ASSIGN(name, co_await create_mirror_back(context, request, std::move(listener), response));
  }
  const metadata::ImagePointer now = context.image();
  if (const Mirror* const mirror = find_mirror(*now, name); follows && mirror != nullptr && mirror->is_finished) {
    Mirror next = *mirror;
    next.is_finished = false;
    // The import has ended, and must not resume over a registry that has changed since.
    std::erase_if(next.properties, [](const auto& each) { return each.first.starts_with("schemas."); });
    CO_TRY(co_await context.set_mirror(*mirror, std::move(next)));
  }
  for (TopicStep& step : steps) {
    if (step.next) step.next->mirror = name;
  }
  CO_TRY(co_await context.step_topics(std::move(steps)));
  if (follows)
    kLog.warn("the standby has taken over, and this cluster follows it",
              {{"mirror", name}, {"standby", request.cluster_id}});
  co_return name;
}

Task<Done> check_read_only(Watch& watch, const Request& request, Response& response) {
  const SurveyPointer survey = co_await watch.survey();
  const metadata::ImagePointer image = watch.context.image();
  for (const Request::TopicHandOver& told : request.hand_overs) {
    const metadata::TopicImage* const topic = topic_of(*image, told);
    if (topic == nullptr || static_cast<Message>(told.message) != Message::refuse_writes) continue;
    // The standby has its metadata from any broker here, which may lag. `follow` would empty the other partitions.
    if (!told.ends.empty() && told.ends.size() < topic->partitions.size()) {
      response.obstacles.push_back("Topic " + topic->name + " has new partitions at the source.");
      co_return {};
    }
    for (PartitionIndex index{0}; static_cast<size_t>(index.value()) < topic->partitions.size(); index = index.next()) {
      const PartitionReport* const report = survey->find(topic->id, index);
      if (report != nullptr && report->role == metadata::MirrorRole::read_only &&
          report->last_stable == report->log_end)
        continue;
      response.obstacles.push_back("At the source, partition " + name_of(topic->name, index) +
                                   " has no leader, or records that are not committed yet.");
      co_return {};
    }
  }
  co_return {};
}

}  // namespace millrace::mirror
