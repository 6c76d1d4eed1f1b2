#include "broker/mirror/control/admin.h"

#include <algorithm>
#include <list>
#include <utility>

#include "broker/base/printable.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {
namespace {

using protocol::MirrorAction;
using std::chrono::seconds;

// The protocol cuts a longer string off, so a list could have lost its last names.
Status check_whole(const std::vector<Request::MirrorProperty>& properties) {
  for (const Request::MirrorProperty& one : properties) {
    if (one.value.size() >= size_t{INT16_MAX})
      return Error{Errc::invalid_config, printable(one.name) + " must be shorter than 32,767 bytes"};
  }
  return ok();
}

ConfigValues values_of(const std::vector<Request::MirrorProperty>& properties) {
  ConfigValues values;
  for (const Request::MirrorProperty& property : properties) values[property.name] = property.value;
  return values;
}

Status check_name(const std::string& name) {
  if (metadata::check_topic_name(name)) return ok();
  return Error{Errc::invalid_config,
               "the name of a mirror has 1 to 249 letters, digits, periods, underscores and hyphens"};
}

Status check_owner(const Mirror& mirror, const Request& request) {
  if (mirror.owner.empty() || mirror.owner == request.owner) return ok();
  return Error{Errc::policy_violation, "mirror " + mirror.name + " belongs to the KafkaMirror " + mirror.owner};
}

Task<Status> look_at_source(Watch& watch) {
  Source source(watch.context);
  CO_TRY(co_await watch.prepare(source));
  CO_TRY_ASSIGN(const SourceView view, co_await source.view(std::nullopt));
  co_await sample_ends(watch, source, view);
  co_return ok();
}

// The source comes first, so that a lag of zero covers all that was written before the request.
Task<Done> refresh(std::shared_ptr<Watch> watch) {
  const Context& context = watch->context;
  if (!watch->source_failure && needs_source(*context.image(), watch->name, context.clock->wall_ms()))
    co_await within(*context.loop, seconds(3), look_at_source(*watch));
  co_await watch->survey();
  co_return {};
}

Task<Status> warn_of_empty_selection(const Context& context, AccessPointer access, Response& response) {
  Source source(context);
  source.use(access);
  CO_TRY_ASSIGN(const SourceView view, co_await source.view(std::nullopt));
  const std::set<std::string_view> selected = co_await selected_topics(context, access->spec, view);
  if (selected.empty()) response.warnings.emplace_back(kNoTopicSelected);
  co_return ok();
}

Task<Result<std::string>> cluster_at(const Context& context, AccessPointer access) {
  Source source(context);
  source.use(std::move(access));
  const std::vector<std::string> no_topics;
  Result<SourceView> view = co_await source.view(no_topics);
  if (view) co_return view->cluster_id;
  const bool is_wrong = view.error().code == Errc::permission_denied || view.error().code == Errc::cluster_mismatch;
  co_return Error{is_wrong ? Errc::invalid_config : Errc::timed_out,
                  "the brokers cannot use the source: " + message_of(view.error())};
}

Status check_start_of_import(const metadata::ClusterImage& image, const Mirror* before, const Mirror& next) {
  if (!imports_schemas(&next) || imports_schemas(before)) return ok();
  if (before != nullptr && before->properties.contains(protocol::mirror_property::kSchemasUrl)) {
    return Error{Errc::policy_violation,
                 "the schemas were promoted, and another import would undo the changes since then. Remove the URL of "
                 "the source's registry from the mirror"};
  }
  const metadata::TopicImage* const topic = image.find_topic(metadata::kSchemasTopic);
  if (topic == nullptr || mirror_role(image, topic->id) == metadata::MirrorRole::none) return ok();
  return Error{Errc::policy_violation, "schemas cannot be imported while a mirror copies _schemas"};
}

}  // namespace

void Admin::apply(const metadata::ClusterImage& image) {
  const bool is_controller = context_.is_controller();
  std::erase_if(drivers_,
                [&](const auto& each) { return !is_controller || find_mirror(image, each.first) == nullptr; });
  for (const auto& each : mirrors_of(image).by_name) {
    if (is_controller) drivers_.try_emplace(each.first, context_, settings_, each.first);
  }
}

std::shared_ptr<Watch> Admin::find(const std::string& name, bool wakes) {
  apply(*context_.image());
  const auto found = drivers_.find(name);
  if (found == drivers_.end()) return nullptr;
  if (wakes) found->second.wake();
  return found->second.watch();
}

void Admin::note_administrator(const std::string& cluster_id) {
  const metadata::ImagePointer image = context_.image();
  for (auto& [name, driver] : drivers_) {
    const Mirror* const mirror = find_mirror(*image, name);
    if (mirror == nullptr || mirror->source_cluster != cluster_id) continue;
    if (!std::exchange(driver.watch()->is_source_administrator, true)) driver.wake();
  }
}

std::vector<Response::MirrorStatus> Admin::statuses() const {
  const metadata::ImagePointer image = context_.image();
  std::vector<Response::MirrorStatus> all;
  for (const auto& [name, driver] : drivers_) {
    if (find_mirror(*image, name) != nullptr) all.push_back(status_of(*driver.watch(), *image, false));
  }
  return all;
}

Task<Result<Response>> Admin::describe(const Request& request) {
  const bool is_fresh = static_cast<MirrorAction>(request.action) == MirrorAction::describe;
  std::vector<std::shared_ptr<Watch>> watches;
  std::list<Task<Done>> refreshes;
  for (const auto& each : drivers_) {
    if (!request.name.empty() && each.first != request.name) continue;
    // Another cluster needs only the mirrors of itself.
    const Mirror* const mirror = find_mirror(*context_.image(), each.first);
    if (!request.cluster_id.empty() && (mirror == nullptr || mirror->source_cluster != request.cluster_id)) continue;
    watches.push_back(each.second.watch());
    if (is_fresh) refreshes.push_back(refresh(watches.back()));
  }
  for (Task<Done>& one : refreshes) co_await one;
  const metadata::ImagePointer image = context_.image();
  Response response;
  response.knows_standby_topic_ids = true;
  for (const std::shared_ptr<Watch>& watch : watches) {
    if (find_mirror(*image, watch->name) != nullptr) response.mirrors.push_back(status_of(*watch, *image, is_fresh));
  }
  // Sources choose much of the text. The operator needs this response to pause a tenant, and a standby to copy ACLs.
  constexpr size_t kStatusBytesMax = 32 << 20;
  for (Response::MirrorStatus& status : response.mirrors) shorten(status, kStatusBytesMax / response.mirrors.size());
  co_return response;
}

Task<Status> Admin::put(const Request& request, std::string listener, Response& response) {
  const metadata::ImagePointer image = context_.image();
  CO_TRY(require_level(*image, metadata::kMirrorsLevel, "mirrors"));
  CO_TRY(check_name(request.name));
  std::optional<Mirror> before;
  if (const Mirror* const found = find_mirror(*image, request.name)) before = *found;
  if (before && static_cast<MirrorAction>(request.action) == MirrorAction::create)
    co_return Error{Errc::policy_violation, "mirror " + request.name + " exists already"};
  Mirror next = before.value_or(Mirror{.name = request.name, .listener = std::move(listener)});
  CO_TRY(check_owner(next, request));
  next.owner = request.owner;
  CO_TRY(check_whole(request.properties));
  CO_TRY(check_whole(request.settings));
  next.properties = values_of(request.properties);
  CO_TRY(protocol::check_no_login(next.properties));
  const ConfigValues settings = values_of(request.settings);
  CO_TRY_ASSIGN(const AccessPointer access, settings_.make_access(next, settings));
  if (!access->spec.schemas_url.empty()) {
    CO_TRY(open_import(context_, next.name, access->spec, settings));
  }
  for (const MirroredTopic* const entry : topics_of(*image, request.name)) {
    if (!access->spec.may_see(entry->name) && image->find_topic(entry->id) != nullptr)
      co_return Error{Errc::policy_violation, "mirror " + request.name + " has topics outside the tenant's prefixes"};
  }
  const Result<ConfigValues> stored = co_await settings_.get(next.settings);
  const bool has_same_settings = stored && *stored == settings;
  const auto source_of = [](const Mirror& mirror) {
    return mirror.properties.find(protocol::mirror_property::kSource)->second;
  };
  if (!before || !has_same_settings || source_of(*before) != source_of(next)) {
    CO_TRY_ASSIGN(next.source_cluster, co_await cluster_at(context_, access));
    if (next.source_cluster == image->cluster_id) {
      co_return Error{Errc::invalid_config,
                      "the source has the ID of this cluster; it is this cluster, or both were given the same ID"};
    }
  }
  if (!has_same_settings) {
    CO_TRY_ASSIGN(next.settings, co_await settings_.put(settings));
  }
  // Another selection is a new request, also after all topics were promoted.
  const auto selection = [](const Mirror& mirror) {
    ConfigValues values = mirror.properties;
    std::erase_if(values, [](const auto& each) { return !each.first.starts_with("topics."); });
    return values;
  };
  if (before && selection(*before) != selection(next)) next.is_finished = false;
  if (before && !access->spec.schemas_url.empty() &&
      !before->properties.contains(protocol::mirror_property::kSchemasUrl))
    next.is_finished = false;
  if (next == before) co_return ok();
  CO_TRY(check_start_of_import(*image, before ? &*before : nullptr, next));
  const bool selects_anew = !before || selection(*before) != selection(next);
  CO_TRY(co_await context_.set_mirror(std::move(before), std::move(next)));
  find(request.name, true);
  if (selects_anew) co_await within(*context_.loop, seconds(2), warn_of_empty_selection(context_, access, response));
  co_return ok();
}

Task<Status> Admin::set_paused(Watch& watch, const Request& request, Response& response) {
  const metadata::ImagePointer image = context_.image();
  const Mirror& mirror = *find_mirror(*image, watch.name);
  CO_TRY_ASSIGN(const Selection topics, selection_of(request));
  Mirror next = mirror;
  next.is_paused = static_cast<MirrorAction>(request.action) == MirrorAction::pause;
  // The cluster may have released a tenant's mirror since its KafkaMirror has looked.
  if (!next.is_paused && !request.owner.empty() && request.owner != mirror.owner) co_return Errc::conflict;
  if (next.is_paused && request.force && request.owner == mirror.owner) next.owner.clear();
  std::vector<TopicStep> forgotten;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    const bool is_named = (!request.topic_pattern.empty() || !request.topic_names.empty()) && topics.has(entry->name);
    if (!next.is_paused && is_named && image->find_topic(entry->id) == nullptr)
      forgotten.push_back({*entry, std::nullopt});
  }
  if (!forgotten.empty()) next.is_finished = false;
  CO_TRY(check_start_of_import(*image, &mirror, next));
  const bool truncates = !next.is_paused && request.truncates;
  if (next != mirror) {
    CO_TRY(co_await context_.set_mirror(mirror, std::move(next)));
  }
  CO_TRY(co_await context_.step_topics(std::move(forgotten)));
  if (truncates) {
    CO_TRY(co_await begin_truncation(watch, topics, response));
  }
  find(watch.name, true);
  co_return ok();
}

Task<Status> Admin::remove(Watch& watch, const Request& request, Response& response) {
  const metadata::ImagePointer image = context_.image();
  const Mirror& mirror = *find_mirror(*image, watch.name);
  CO_TRY(request.force ? ok() : check_owner(mirror, request));
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    if (request.force) break;
    if (entry->role() != metadata::MirrorRole::none && image->find_topic(entry->id) != nullptr) {
      co_return Error{Errc::policy_violation,
                      "topic " + entry->name +
                          " is not promoted. Promote or delete the mirror's topics first, or use "
                          "--force, which makes them writable with the records that they have"};
    }
    if (entry->message != MirroredTopic::Message::none) {
      co_return Error{Errc::policy_violation, "the source has not learned of the promotion of topic " + entry->name +
                                                  " yet. Use --force if the source is gone for good"};
    }
  }
  // Otherwise new topics could arrive while the others are released.
  Mirror finished = mirror;
  finished.is_finished = true;
  if (!mirror.is_finished) {
    CO_TRY(co_await context_.set_mirror(mirror, finished));
  }
  if (request.force) {
    const std::optional<Status> abandoned = co_await within(*context_.loop, seconds(5), abandon_switch(watch));
    if (!abandoned || !*abandoned) {
      response.warnings.emplace_back(
          "A switch had begun, so the source may stay read-only. To end that, run `millrace mirror promote --force` "
          "there.");
    }
    CO_TRY(co_await release_topics(watch));
  }
  co_return co_await context_.set_mirror(std::move(finished), std::nullopt);
}

Task<Result<Response>> Admin::hand_over(const Request& request, std::string listener) {
  CO_TRY(check_name(request.name));
  Response response;
  CO_TRY_ASSIGN(const std::string name, co_await take_hand_over(context_, request, std::move(listener), response));
  const bool follows = !request.hand_overs.empty() &&
                       request.hand_overs.front().message == static_cast<int8_t>(protocol::HandOver::follow);
  const std::shared_ptr<Watch> watch = find(name, follows);
  if (watch == nullptr && !name.empty()) co_return Errc::conflict;
  if (watch != nullptr && !follows) co_await check_read_only(*watch, request, response);
  co_return response;
}

Task<Result<Response>> Admin::serve(Request request, std::string listener) {
  const auto action = static_cast<MirrorAction>(request.action);
  const std::shared_ptr<Watch> watch = find(request.name, false);
  if (!context_.is_controller()) co_return Errc::not_controller;
  if (!request.cluster_id.empty()) note_administrator(request.cluster_id);
  Response response;
  if (action == MirrorAction::hand_over) co_return co_await hand_over(request, std::move(listener));
  if (action == MirrorAction::create || action == MirrorAction::put) {
    CO_TRY(co_await put(request, std::move(listener), response));
    co_return response;
  }
  const bool describes = action == MirrorAction::list || action == MirrorAction::describe;
  if (describes && request.name.empty()) co_return co_await describe(request);
  if (watch == nullptr || find_mirror(*context_.image(), request.name) == nullptr)
    co_return Error{Errc::not_found, "the cluster has no mirror " + request.name};
  if (describes) co_return co_await describe(request);
  if (action == MirrorAction::promote) co_return co_await promote(*watch, std::move(request));
  if (action == MirrorAction::verify) co_return co_await verify(*watch, std::move(request));
  if (action == MirrorAction::remove) {
    CO_TRY(co_await remove(*watch, request, response));
    co_return response;
  }
  if (action != MirrorAction::pause && action != MirrorAction::resume)
    co_return Error{Errc::invalid_argument, "the action is unknown"};
  CO_TRY(co_await set_paused(*watch, request, response));
  co_return response;
}

}  // namespace millrace::mirror
